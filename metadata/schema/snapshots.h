// The records of the snapshots of one shard, or of a General Purpose file system.
#pragma once

#include <optional>
#include <vector>

#include "common/shards.h"
#include "metadata/kv/transaction.h"
#include "proto/snapshot.pb.h"

namespace openefs::metadata {

// Empty if there is none. It is cheap and counts as no row, so callers need no feature version.
pb::SnapshotHead LoadSnapshotHead(const Transaction& txn, FileSystemId fs);
void StoreSnapshotHead(Transaction& txn, FileSystemId fs, const pb::SnapshotHead& head);

// In any state.
std::optional<pb::SnapshotRecord> FindSnapshot(const Transaction& txn, FileSystemId fs,
                                               uint64_t number);
void StoreSnapshot(Transaction& txn, FileSystemId fs, const pb::SnapshotRecord& snapshot);
// By number, in any state.
std::vector<pb::SnapshotRecord> LoadSnapshots(const Transaction& txn, FileSystemId fs);
// Sets the fields of the head that follow from the records.
void Summarize(const std::vector<pb::SnapshotRecord>& snapshots, pb::SnapshotHead* head);

// False: the inode is younger than the snapshot. Parts of spread directories are not numbered in
// order, so they always count as old.
constexpr bool IsBelowWatermark(InodeId inode, InodeId watermark) {
  return inode < watermark || IsPart(inode);
}
// Whether changes of the inode's rows save versions. Costs as LoadSnapshotHead.
bool IsInSnapshot(const Transaction& txn, FileSystemId fs, InodeId inode);
// Whether the live rows belong to a restore or to replication. Costs as LoadSnapshotHead.
bool IsPinned(const Transaction& txn, FileSystemId fs);
// Whether it is a replica whose life cycle goes on as that of any file system, also during a sync.
bool IsTieredReplica(const pb::SnapshotHead& head, uint32_t rules);

}  // namespace openefs::metadata
