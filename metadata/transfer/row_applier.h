// Applies the rows of a diff, in key order, to the live rows of a shard that no client reads.
//
// Names and link counts agree only after the last row. What is derived is right after each one:
// blob references, usage, quota accounts, an inode's bytes by class, the inode counter, orphans and
// the queues of background work. Extents never overlap, and the root always exists.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "metadata/contract/tree_checksum.h"
#include "metadata/state/inode.h"
#include "proto/transfer.pb.h"

namespace openefs::metadata {

class RowApplier {
 public:
  // It keeps the cursor and the checksum in `state`, which the caller stores.
  RowApplier(OperationContext& context, FileSystemId fs, pb::TransferState* state);

  // `value` is as in a DiffResult, and null deletes the row. It comes from this shard or has passed
  // CheckChangeRow.
  //   UNAVAILABLE       The row needs another entry. What was done so far stays.
  //   INVALID_ARGUMENT  The row contradicts others. The operation must be rolled back.
  absl::Status Apply(const std::string& key, const std::string* value);

 private:
  struct Row {
    ChangeKey key;
    std::string stored_key;
    const std::string* value = nullptr;
  };

  absl::Status ApplyInode(const Row& row);
  absl::Status ApplyEntry(const Row& row);
  absl::Status ApplyExtent(const Row& row);
  void ApplyXattr(const Row& row);

  bool RecountExtents(Inode* inode);
  void RemoveInode(Inode* inode);
  void ReplaceInode(pb::InodeRecord record, Inode* inode);
  uint32_t IncarnationOf(InodeId id, const pb::InodeRecord& record);
  void StoreChanged(Inode* inode);
  // `inode` is null for the extents of a file that is gone.
  absl::Status PutExtent(const Row& row, Inode* inode);
  void SetExtent(const std::string& key, const pb::ExtentRecord* extent, Inode* inode);
  void CountExtent(const pb::ExtentRecord& extent, int64_t sign, Inode* inode);
  void RaiseInodeCounter(InodeId id);
  static absl::Status Refuse(const Row& row, const char* fault);

  OperationContext& context_;
  Transaction& txn_;
  const FileSystemId fs_;
  pb::TransferState& state_;
  const bool is_streamed_;
  const InodeId indexed_below_;
  TreeChecksum checksum_;
};

}  // namespace openefs::metadata
