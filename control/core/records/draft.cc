#include "control/core/records/draft.h"

#include <algorithm>
#include <utility>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include "absl/strings/str_cat.h"
#include "metadata/secrets/backup_store_record.h"
#include "metadata/secrets/notice_settings_record.h"
#include "proto/bucket_keys.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// Of all who want to change the same record at the same time one gets through each time. There are
// not so many requests under way in all API servers.
constexpr int kMaxAttempts = 200;

// Until an upgrade is finalized, the record store's limit is 1 KiB more: what others note in a
// record, such as its state, has room.
constexpr size_t kMaxRecordBytes = size_t{63} << 10;

// These few are bounded where their CA files are read.
bool HoldsCaFile(const std::string& key) {
  return key == bucket_keys::kRecord || key == metadata::kNoticeSettingsKey ||
         key.starts_with(metadata::kBackupStores) || key.starts_with(efs_keys::AllPeers());
}

constexpr uint64_t kUnstoredRevision = UINT64_MAX;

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
  conditions_.emplace(key, record->revision);
  const auto own = written_.find(key);
  if (own == written_.end()) return *std::move(record);
  return {key, own->second ? kUnstoredRevision : 0, own->second.value_or("")};
}

void Draft::Write(const std::string& key, std::optional<std::string> value) {
  if (written_.insert_or_assign(key, std::move(value)).second) order_.push_back(key);
}

bool Draft::Creates(const std::string& key) const { return std::ranges::count(created_, key) > 0; }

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
  if (text.size() > kMaxRecordBytes && !HoldsCaFile(key)) {
    Fail(absl::FailedPreconditionError(
        absl::StrCat("The tags, policy and rules of a resource may take ", kMaxRecordBytes,
                     " bytes together; these take ", text.size(), ".")));
  }
  Write(key, std::move(text));
}

absl::StatusOr<bool> Draft::Commit() {
  absl::StatusOr<bool> is_stored = Store();
  if (!is_stored.value_or(false)) return is_stored;
  for (const std::function<void()>& work : std::exchange(after_commit_, {})) work();
  return true;
}

absl::StatusOr<bool> Draft::Store() {
  if (!status_.ok()) return status_;
  if (written_.empty()) return true;
  metadata::RecordChange change;
  for (const auto& [key, revision] : conditions_) change.If(key, revision);
  for (const std::string& key : order_) {
    if (const std::optional<std::string>& value = written_.at(key)) {
      change.Put(key, *value);
    } else {
      change.Remove(key);
    }
  }
  absl::StatusOr<bool> changed = records_.Change(change);
  if (!changed.ok() || *changed || created_.empty()) return changed;
  // A change whose answer got lost is made again, and is refused if somebody has gone on from
  // there. It went through the first time if there is what nobody else can have created.
  const absl::StatusOr<metadata::Record> created = records_.Read(created_.back());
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
