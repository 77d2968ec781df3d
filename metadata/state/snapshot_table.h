// The life of a snapshot in one shard: frozen, cut, published, dropped and purged.
#pragma once

#include "metadata/schema/snapshots.h"
#include "metadata/state/context.h"

namespace openefs::metadata {

// Clients wait at most so long for a coordinator that has died.
inline constexpr uint64_t kFreezeMs = 2'000;

// Whether the group has the shard, and clients can use it.
bool MayHaveSnapshots(const Transaction& txn, FileSystemId fs);

void Freeze(const ApplyEnvironment& environment, uint64_t number, pb::SnapshotHead* head);
bool IsFrozenFor(const pb::SnapshotHead& head, uint64_t number);
void Thaw(pb::SnapshotHead* head);

// Each of these stores the record and the head.
void CutSnapshot(OperationContext& context, FileSystemId fs, pb::SnapshotRecord* snapshot);
void PublishSnapshot(OperationContext& context, FileSystemId fs, pb::SnapshotRecord* snapshot);
void DropSnapshot(OperationContext& context, FileSystemId fs, pb::SnapshotRecord* snapshot);

// Frees some of what a dropped snapshot holds. No earlier one may be waiting for that. `previous`
// is null if it is the oldest. True: it is gone.
[[nodiscard]] bool PurgeSnapshot(OperationContext& context, FileSystemId fs,
                                 pb::SnapshotRecord snapshot, const pb::SnapshotRecord* previous);

// The first step in deleting a file system, and the last. False: there is more to do.
[[nodiscard]] bool PurgeAllSnapshots(OperationContext& context, FileSystemId fs);
void RemoveSnapshotHead(Transaction& txn, FileSystemId fs);

}  // namespace openefs::metadata
