// The ids of Max I/O file systems (docs/internals/sharding.md). To stores, routes and migrations
// each shard is a file system with an id of its own; shard 0 has the id of the whole. Everything
// here follows from the bits of an id, and holds for General Purpose too, which has one shard.
#pragma once

#include <bit>
#include <cstdint>

#include "common/ids.h"

namespace openefs {

inline constexpr int kShardBits = 10;
inline constexpr uint32_t kMaxShards = 1 << kShardBits;
// Each shard takes a row of the cluster state, and a record of every client that changes it.
inline constexpr uint32_t kUsualShards = 64;

// Clients and sessions of whose end a shard is told in one operation.
inline constexpr int kMaxEndedAtOnce = 512;

constexpr bool IsShardCount(uint32_t count) {
  return count > 1 && count <= kMaxShards && std::has_single_bit(count);
}

// ---- file systems: mark (30 bits) | serial number (20) | log2 of the shards (4) | shard (10)

inline constexpr uint64_t kShardedMark = 0x135851c9;
inline constexpr uint64_t kMaxShardedSerial = (1 << 20) - 1;

constexpr bool IsSharded(FileSystemId fs) { return fs >> 34 == kShardedMark; }

constexpr FileSystemId MakeShardedId(uint64_t serial, uint32_t shards) {
  return kShardedMark << 34 | serial << 14 |
         static_cast<uint64_t>(std::countr_zero(shards)) << kShardBits;
}

constexpr uint32_t ShardCount(FileSystemId fs) {
  return IsSharded(fs) ? 1u << (fs >> kShardBits & 15) : 1;
}
constexpr uint16_t ShardNumber(FileSystemId fs) { return IsSharded(fs) ? fs % kMaxShards : 0; }
constexpr FileSystemId WholeFileSystem(FileSystemId fs) { return fs - ShardNumber(fs); }

// `fs` is any shard of the file system.
constexpr FileSystemId ShardId(FileSystemId fs, uint32_t shard) {
  return WholeFileSystem(fs) + shard % ShardCount(fs);
}
constexpr FileSystemId ShardIdOfInode(FileSystemId fs, InodeId inode) {
  return ShardId(fs, ShardOf(inode));
}

// ---- clients. Shard 0 has the client. Another shard knows it as a *guest*, whose id is the
// client's plus the number of the shard.

inline constexpr uint64_t kShardedClientBit = uint64_t{1} << 62;

constexpr bool IsShardedClient(uint64_t client) { return (client & kShardedClientBit) != 0; }
constexpr uint16_t ShardOfClient(uint64_t client) {
  return IsShardedClient(client) ? client % kMaxShards : 0;
}
constexpr bool IsGuest(uint64_t client) { return ShardOfClient(client) != 0; }
constexpr uint64_t ClientInShard(uint64_t client, uint32_t shard) {
  return client - ShardOfClient(client) + shard;
}

// ---- spread directories. Each has a *part* in every shard: a directory without a name, whose
// number is its shard (16 bits) | 1 | the directory's shard (10) | the directory's counter (37).

inline constexpr int kSpreadCounterBits = 37;
inline constexpr uint64_t kPartBit = uint64_t{1} << (kSpreadCounterBits + kShardBits);
static_assert(kSpreadCounterBits + kShardBits + 1 == kInodeCounterBits);

constexpr bool IsPart(InodeId inode) { return (inode & kPartBit) != 0; }
constexpr bool MayHaveParts(InodeId inode) {
  return MakeInodeId(0, inode) >> kSpreadCounterBits == 0;
}

constexpr InodeId PartOf(InodeId directory, uint16_t shard) {
  return MakeInodeId(shard,
                     kPartBit | uint64_t{ShardOf(directory)} << kSpreadCounterBits | directory);
}

constexpr InodeId WholeDirectory(InodeId inode) {
  if (!IsPart(inode)) return inode;
  return MakeInodeId((inode >> kSpreadCounterBits) % kMaxShards,
                     inode % (uint64_t{1} << kSpreadCounterBits));
}

// READDIR cookies of a part lie above this one, and above those of the directory itself.
constexpr uint64_t CookieOfPart(uint16_t shard) { return MakeInodeId(shard + 1, 0); }

}  // namespace openefs
