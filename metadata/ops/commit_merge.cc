#include "metadata/ops/commit_merge.h"

#include "common/limits.h"
#include "metadata/ops/background.h"
#include "metadata/ops/new_blob.h"
#include "metadata/rules.h"
#include "metadata/state/inode.h"
#include "metadata/store/blobs.h"
#include "metadata/store/extents.h"
#include "metadata/store/keys.h"
#include "metadata/store/lifecycle.h"
#include "metadata/store/merges.h"

namespace openefs::metadata {
namespace {

constexpr int64_t kNsPerMs = 1'000'000;
constexpr size_t kIdBytes = 8 + 8;  // file system, inode

void LeaveQueue(Transaction& txn, const std::string& key, Inode* inode) {
  txn.Delete(key);
  if (!inode->record.moving()) return;
  inode->record.set_moving(false);
  StoreInode(txn, inode);
}

// It needs no further pass: a write, which could have left small pieces, would have ended the move.
bool HasReachedColderClass(const pb::InodeRecord& file) {
  return file.moving() && IsSettled(file) && ClassOfMerges(file) != StorageClass::kStandard;
}

// The file's last run was merged, or there is none. What was merged in this pass may be worth
// merging once more, because a run has no more than so many extents.
void EndPass(Transaction& txn, const std::string& key, pb::MergeRecord* merge, Inode* inode) {
  if (merge->next_offset() == 0) return LeaveQueue(txn, key, inode);
  merge->set_next_offset(0);
  txn.PutRecord(key, *merge);
}

}  // namespace

pb::FsError CommitMergeOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  if (!IsQueueKey(request.key(), KeyTag::kMergeQueue, kIdBytes)) return pb::FS_INVAL;
  if (request.blob().length() > kMaxIoBytes) return pb::FS_INVAL;
  const auto now_ms = static_cast<uint64_t>(context.environment.wall_time_ns / kNsPerMs);
  Transaction& txn = context.txn;
  result->mutable_write();
  KeyReader key(request.key());
  key.SkipPrefix();
  const FileSystemId fs = key.U64();
  pb::MergeRecord merge;
  Inode inode;
  const bool old_data = request.old_data() && context.environment.rules >= kRulesOldData;
  const bool unchanged = (old_data || txn.GetRecord(request.key(), &merge)) &&
                         FindInode(txn, fs, key.U64(), &inode) &&
                         inode.record.data_generation() == request.data_generation();
  if (!request.has_blob()) {
    if (unchanged && !old_data) EndPass(txn, request.key(), &merge, &inode);
    return pb::FS_OK;
  }
  if (!unchanged || CheckNewBlob(context, request.blob()) != pb::FS_OK) {
    CollectIfUnknown(txn, request.blob(), now_ms);
    return pb::FS_OK;
  }
  const FileData data{txn, fs, inode.id, inode.record, now_ms};
  const uint64_t written =
      WriteBlobExtent(data, request.offset(), request.blob(), kMaxExtentsPerEntry);
  StoreInode(txn, &inode);
  if (HasReachedColderClass(inode.record)) {
    LeaveQueue(txn, request.key(), &inode);
  } else if (!old_data) {
    merge.set_next_offset(request.offset() + written);
    txn.PutRecord(request.key(), merge);
  }
  *result->mutable_write()->mutable_kept_blob() = request.blob().id();
  return pb::FS_OK;
}

}  // namespace openefs::metadata
