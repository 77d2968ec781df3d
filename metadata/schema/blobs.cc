#include "metadata/schema/blobs.h"

#include "common/check.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace {

void QueueToCollect(Transaction& txn, BlobId id, uint64_t now_ms, pb::BlobRecord* record) {
  record->set_queued_ms(now_ms == 0 ? 1 : now_ms);  // 0 means not queued
  txn.Put(keys::Collect(record->queued_ms(), id), "");
}

// The record of a blob in the repair queue and its place in the order; no mask: out of the queue.
void SetMissing(Transaction& txn, BlobId id, uint32_t missing_mask, uint32_t blob_length) {
  pb::RepairRecord record;
  if (txn.GetRecord(keys::Repair(id), &record)) {
    txn.Delete(keys::RepairOrder(record.missing_mask(), id));
    if (missing_mask == 0) txn.Delete(keys::Repair(id));
  }
  if (missing_mask == 0) return;
  record.set_missing_mask(missing_mask);
  record.set_blob_length(blob_length);
  txn.PutRecord(keys::Repair(id), record);
  txn.Put(keys::RepairOrder(missing_mask, id), "");
}

}  // namespace

void AddBlobReference(Transaction& txn, const pb::BlobExtent& extent) {
  const std::string key = keys::Blob(FromProto(extent.id()));
  pb::BlobRecord record;
  txn.GetRecord(key, &record);
  OPENEFS_CHECK(record.queued_ms() == 0);  // a doomed blob never comes back
  record.set_references(record.references() + 1);
  record.set_blob_length(extent.blob_length());
  txn.PutRecord(key, record);
}

void DropBlobReference(Transaction& txn, const pb::BlobExtent& extent, uint64_t now_ms) {
  const BlobId id = FromProto(extent.id());
  pb::BlobRecord record;
  OPENEFS_CHECK(txn.GetRecord(keys::Blob(id), &record));
  OPENEFS_CHECK(record.references() > 0);
  record.set_references(record.references() - 1);
  if (record.references() == 0) {
    QueueToCollect(txn, id, now_ms, &record);
    SetMissing(txn, id, 0, 0);
  }
  txn.PutRecord(keys::Blob(id), record);
}

bool AdoptBlobReference(Transaction& txn, FileSystemId fs, const pb::BlobExtent& extent) {
  std::string key = keys::Blob(FromProto(extent.id()));
  pb::BlobRecord record;
  if (txn.GetRecord(key, &record) && (record.references() == 0 || record.fs_id() != fs)) {
    return false;
  }
  record.set_references(record.references() + 1);
  record.set_blob_length(extent.blob_length());
  record.set_fs_id(fs);
  txn.PutRecord(std::move(key), record);
  return true;
}

void ForgetBlobReference(Transaction& txn, const pb::BlobExtent& extent) {
  const BlobId id = FromProto(extent.id());
  pb::BlobRecord record;
  OPENEFS_CHECK(txn.GetRecord(keys::Blob(id), &record) && record.references() > 0);
  record.set_references(record.references() - 1);
  if (record.references() > 0) return txn.PutRecord(keys::Blob(id), record);
  SetMissing(txn, id, 0, 0);
  txn.Delete(keys::Blob(id));
}

void LabelBlob(Transaction& txn, FileSystemId fs, BlobId id) {
  pb::BlobRecord record;
  if (!txn.GetRecord(keys::Blob(id), &record) || record.fs_id() == fs) return;
  record.set_fs_id(fs);
  txn.PutRecord(keys::Blob(id), record);
}

void CollectIfUnknown(Transaction& txn, const pb::NewBlob& blob, uint64_t now_ms) {
  const BlobId id = FromProto(blob.id());
  if (BlobIsKnown(txn, id)) return;
  pb::BlobRecord record;
  record.set_blob_length(blob.length());
  QueueToCollect(txn, id, now_ms, &record);
  txn.PutRecord(keys::Blob(id), record);
}

bool BlobIsKnown(const Transaction& txn, BlobId id) { return txn.Contains(keys::Blob(id)); }

uint32_t ReferencedBlobLength(const Transaction& txn, BlobId id) {
  pb::BlobRecord record;
  if (!txn.GetRecord(keys::Blob(id), &record) || record.references() == 0) return 0;
  return record.blob_length();
}

bool MayReferTo(const Transaction& txn, const pb::NewBlob& blob) {
  pb::BlobRecord record;
  if (!txn.GetRecord(keys::Blob(FromProto(blob.id())), &record)) return true;
  return record.references() > 0 && record.blob_length() == blob.length();
}

void QueueRepair(Transaction& txn, BlobId id, uint32_t missing_mask) {
  if (missing_mask == 0) return;
  const uint32_t blob_length = ReferencedBlobLength(txn, id);
  if (blob_length == 0) return;
  pb::RepairRecord record;
  txn.GetRecord(keys::Repair(id), &record);
  if ((missing_mask & ~record.missing_mask()) == 0) return;  // whoever looks again finds it again
  SetMissing(txn, id, record.missing_mask() | missing_mask, blob_length);
}

void FinishRepair(Transaction& txn, BlobId id, uint32_t repaired_mask) {
  pb::RepairRecord record;
  if (!txn.GetRecord(keys::Repair(id), &record)) return;
  SetMissing(txn, id, record.missing_mask() & ~repaired_mask, record.blob_length());
}

}  // namespace openefs::metadata
