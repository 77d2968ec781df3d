#include "metadata/client/record_store.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "metadata/client/execute.h"
#include "metadata/contract/features.h"
#include "metadata/contract/record_limits.h"

namespace openefs::metadata {
namespace {

std::vector<Record> Take(pb::RecordsResult* page) {
  std::vector<Record> records;
  for (pb::RecordsResult::Record& record : *page->mutable_records()) {
    records.push_back(
        {std::move(*record.mutable_key()), record.revision(), std::move(*record.mutable_value())});
  }
  return records;
}

}  // namespace

RecordChange& RecordChange::If(std::string key, uint64_t revision) {
  pb::ChangeRecords::Condition* condition = operation_.add_conditions();
  condition->set_key(std::move(key));
  condition->set_revision(revision);
  return *this;
}

RecordChange& RecordChange::Put(std::string key, std::string value) {
  pb::ChangeRecords::Change* change = operation_.add_changes();
  change->set_key(std::move(key));
  change->set_value(std::move(value));
  return *this;
}

RecordChange& RecordChange::Remove(std::string key) {
  pb::ChangeRecords::Change* change = operation_.add_changes();
  change->set_key(std::move(key));
  change->set_remove(true);
  return *this;
}

absl::StatusOr<pb::OperationResult> RecordStore::Run(pb::Operation operation) {
  if (signal_->Stopped()) return absl::CancelledError("stopping");
  auto result = Execute(*client_, kSystemGroup, std::move(operation),
                        {.signal = signal_, .accepted = pb::FS_NOT_SAME});
  if (result.ok()) return result;
  return ExplainRefusal(result.status(), [](pb::FsError error) {
    return absl::InternalError(absl::StrCat("refused: ", pb::FsError_Name(error)));
  });
}

absl::StatusOr<std::vector<Record>> RecordStore::Read(const std::vector<std::string>& keys) {
  std::vector<Record> records;
  if (keys.empty()) return records;
  pb::Operation read;
  for (const std::string& key : keys) read.mutable_read_records()->add_keys(key);
  auto result = Run(std::move(read));
  if (!result.ok()) return result.status();
  std::map<std::string, Record> found;
  for (Record& record : Take(result->mutable_records())) found[record.key] = std::move(record);
  for (const std::string& key : keys) {
    const auto record = found.find(key);
    records.push_back(record == found.end() ? Record{key, 0, ""} : record->second);
  }
  return records;
}

absl::StatusOr<Record> RecordStore::Read(const std::string& key) {
  auto records = Read(std::vector<std::string>{key});
  if (!records.ok()) return records.status();
  return std::move(records->front());
}

absl::StatusOr<RecordStore::Page> RecordStore::List(const std::string& prefix,
                                                    const std::string& after, uint32_t limit) {
  pb::Operation read;
  read.mutable_read_records()->set_prefix(prefix);
  read.mutable_read_records()->set_after(after);
  read.mutable_read_records()->set_limit(limit);
  auto result = Run(std::move(read));
  if (!result.ok()) return result.status();
  return Page{Take(result->mutable_records()), result->records().end()};
}

absl::StatusOr<bool> RecordStore::Change(const RecordChange& change) {
  pb::Operation operation;
  *operation.mutable_change_records() = change.operation();
  const auto result = Run(std::move(operation));
  if (result.ok()) return result->error() == pb::FS_OK;
  const auto is_large = [](const auto& each) {
    return each.value().size() > kMaxRecordBytesBefore && each.value().size() <= kMaxRecordBytes;
  };
  if (IsRefusedWith(result.status(), {pb::FS_INVAL}) &&
      std::ranges::any_of(change.operation().changes(), is_large))
    return RequireFeature(kLargeCaFiles, kOldestServedRules);
  return result.status();
}

absl::StatusOr<RecordStore::Changes> RecordStore::ChangesSince(uint64_t revision) {
  pb::Operation list;
  list.mutable_list_record_changes()->set_since(revision);
  auto result = Run(std::move(list));
  if (!result.ok()) return result.status();
  const pb::RecordChangesResult& changes = result->record_changes();
  return Changes{
      {changes.keys().begin(), changes.keys().end()}, changes.revision(), changes.unknown()};
}

}  // namespace openefs::metadata
