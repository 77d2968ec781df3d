// Limits of snapshots, and the file ids of their files (docs/internals/snapshots.md).
#pragma once

#include <cstdint>

#include "common/shards.h"
#include "proto/common.pb.h"

namespace openefs {

inline constexpr int kMaxNamedSnapshots = 1'024;
// Of backups, replication and restores.
inline constexpr int kMaxHiddenSnapshots = 256;

inline constexpr char kSnapshotDirectoryName[] = ".snapshot";
// FileRef.snapshot of a `.snapshot` directory. The inode is that of the directory above it.
inline constexpr uint64_t kSnapshotDirectory = UINT64_MAX;

// A file needs another file id in each snapshot, or `diff` and `cp` take its copies for one file.
// So each named snapshot has a slot of its own. Slot 0 is the live tree, and the last `.snapshot`.
inline constexpr uint64_t kSnapshotSlots = 1 << 11;
constexpr uint64_t SlotOfSnapshot(uint64_t snapshot) {
  if (snapshot == kSnapshotDirectory) return kSnapshotSlots - 1;
  return snapshot == 0 ? 0 : 1 + snapshot % (kSnapshotSlots - 2);
}

// File id: slot's high bits (6) | shard (10) | slot's low bits (5) | inode counter (43)
inline constexpr int kFileIdCounterBits = 43;
constexpr uint64_t FileIdOf(InodeId inode, uint64_t snapshot) {
  constexpr int kLowBits = kInodeCounterBits - kFileIdCounterBits;
  const uint64_t slot = SlotOfSnapshot(snapshot);
  return inode | (slot % (1 << kLowBits)) << kFileIdCounterBits |
         (slot >> kLowBits) << (kInodeCounterBits + kShardBits);
}
// What clients see as the inode number. Opens and locks are stored under it.
inline uint64_t FileIdOf(const pb::FileRef& file) {
  return FileIdOf(file.inode(), file.snapshot());
}

}  // namespace openefs
