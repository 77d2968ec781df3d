#include "control/core/resources/file_system_count.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "proto/efs_keys.h"

namespace openefs::control {

namespace {

constexpr uint32_t kPage = 1'000;

uint32_t Number(const std::string& text) {
  uint32_t number = 0;
  (void)absl::SimpleAtoi(text, &number);  // "": none
  return number;
}

// Earlier builds counted for each account alone.
uint32_t SumOfAccounts(Draft& draft) {
  uint32_t sum = 0;
  metadata::RecordStore::Page page;
  while (!page.end) {
    const std::string after = page.records.empty() ? "" : page.records.back().key;
    page = draft.List(efs_keys::FileSystemCounts(), after, kPage);
    for (const metadata::Record& record : page.records) sum += Number(record.value);
  }
  return sum;
}

void Store(Draft& draft, const std::string& key, int64_t count) {
  if (count > 0) return draft.PutText(key, absl::StrCat(count));
  draft.Remove(key);
}

}  // namespace

uint32_t CountFileSystems(Draft& draft, const std::string& account) {
  return Number(draft.FindText(efs_keys::FileSystemCount(account)));
}

uint32_t CountAllFileSystems(Draft& draft) {
  const std::string known = draft.FindText(efs_keys::AllFileSystemsCount());
  return known.empty() ? SumOfAccounts(draft) : Number(known);
}

void ChangeFileSystemCount(Draft& draft, const std::string& account, int by, uint32_t shards) {
  const int64_t all = int64_t{CountAllFileSystems(draft)} + by * std::max<int64_t>(shards, 1);
  const int64_t of_account = int64_t{CountFileSystems(draft, account)} + by;
  Store(draft, efs_keys::AllFileSystemsCount(), all);
  Store(draft, efs_keys::FileSystemCount(account), of_account);
}

}  // namespace openefs::control
