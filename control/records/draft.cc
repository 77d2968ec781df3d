#include "control/records/draft.h"

#include <utility>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include "absl/strings/str_cat.h"

namespace openefs::control {
namespace {

// Of all who want to change the same record at the same time one gets through each time. There are
// not so many requests under way in all API servers.
constexpr int kMaxAttempts = 200;

// The record store's limit is 1 KiB more: what others note in a record, such as its state, has
// room.
constexpr size_t kMaxRecordBytes = size_t{63} << 10;

}  // namespace

void Draft::Fail(absl::Status status) {
  if (status_.ok()) status_ = std::move(status);
}

metadata::Record Draft::FindRecord(const std::string& key) {
  auto record = records_.Read(key);
  if (!record.ok()) {
    Fail(record.status());
    return {};
  }
  change_.If(*record);
  return *std::move(record);
}

std::vector<metadata::Record> Draft::Look(const std::vector<std::string>& keys) {
  auto records = records_.Read(keys);
  if (records.ok()) return *std::move(records);
  Fail(records.status());
  return {};
}

metadata::RecordStore::Page Draft::List(const std::string& prefix, const std::string& after,
                                        uint32_t limit) {
  auto page = records_.List(prefix, after, limit);
  if (page.ok()) return *std::move(page);
  Fail(page.status());
  return {.records = {}, .end = true};
}

bool Draft::HasFewer(const std::string& prefix, size_t most) {
  constexpr uint32_t kAtOnce = 1'000;
  size_t count = 0;
  std::string after;
  while (true) {
    const metadata::RecordStore::Page page = List(prefix, after, kAtOnce);
    count += page.records.size();
    if (count >= most) return false;
    if (page.end) return true;
    after = page.records.back().key;
  }
}

void Draft::Put(const std::string& key, const google::protobuf::MessageLite& message) {
  std::string bytes(message.ByteSizeLong(), '\0');
  google::protobuf::io::ArrayOutputStream array(bytes.data(), static_cast<int>(bytes.size()));
  google::protobuf::io::CodedOutputStream stream(&array);
  stream.SetSerializationDeterministic(true);  // sorts the entries of maps
  message.SerializeWithCachedSizes(&stream);
  stream.Trim();
  PutText(key, std::move(bytes));
}

void Draft::PutText(const std::string& key, std::string text) {
  if (text.size() > kMaxRecordBytes) {
    Fail(absl::FailedPreconditionError(
        absl::StrCat("The tags, policy and rules of a resource may take ", kMaxRecordBytes,
                     " bytes together; these take ", text.size(), ".")));
  }
  change_.Put(key, std::move(text));
}

absl::StatusOr<bool> Draft::Commit() {
  if (!status_.ok()) return status_;
  if (change_.operation().changes().empty()) return true;
  absl::StatusOr<bool> changed = records_.Change(change_);
  if (!changed.ok() || *changed || created_.empty()) return changed;
  // A change whose answer got lost is made again, and is refused if somebody has gone on from
  // there. It went through the first time if there is what nobody else can have created.
  const absl::StatusOr<metadata::Record> created = records_.Read(created_);
  if (!created.ok()) return created.status();
  return created->revision != 0;
}

absl::Status Decide(metadata::RecordStore& records, absl::FunctionRef<bool(Draft&)> action) {
  for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
    Draft draft(records, /*again=*/attempt > 0);
    if (!action(draft)) return draft.status();
    const absl::StatusOr<bool> done = draft.Commit();
    if (!done.ok() || *done) return done.status();
  }
  return absl::UnavailableError("The request conflicts with concurrent updates; try again.");
}

}  // namespace openefs::control
