#include "metadata/state/record_table.h"

#include <utility>

#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace {

uint64_t NoteChange(Transaction& txn, const std::string& key) {
  const uint64_t revision = NewestRevision(txn) + 1;
  txn.Put(keys::RecordRevision(), EncodeU64(revision));
  txn.Put(keys::RecordChange(revision), key);
  if (revision > kRememberedChanges) txn.Delete(keys::RecordChange(revision - kRememberedChanges));
  return revision;
}

}  // namespace

std::optional<pb::RevisedRecord> FindRecordOf(const Transaction& txn, absl::string_view key) {
  pb::RevisedRecord record;
  if (!txn.GetRecord(keys::Record(key), &record)) return std::nullopt;
  return record;
}

uint64_t NewestRevision(const Transaction& txn) {
  std::string value;
  return txn.Get(keys::RecordRevision(), &value) ? DecodeU64(value) : 0;
}

void ChangeRecord(Transaction& txn, const std::string& key, std::string value) {
  pb::RevisedRecord record;
  record.set_revision(NoteChange(txn, key));
  record.set_value(std::move(value));
  txn.PutRecord(keys::Record(key), record);
}

void RemoveRecord(Transaction& txn, const std::string& key) {
  NoteChange(txn, key);
  txn.Delete(keys::Record(key));
}

}  // namespace openefs::metadata
