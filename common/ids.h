// Identifiers that several roles share, and what their bits mean.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>

namespace openefs {

// A Raft group. Group 0 is the system group (file systems, cluster map); namespaces and NFS state
// live in groups 1 and up.
using GroupId = uint32_t;
inline constexpr GroupId kSystemGroup = 0;
inline constexpr GroupId kFirstNamespaceGroup = 1;
// Groups 0 and 1 live on the first metadata nodes. The others are placed by the system group.
constexpr bool IsPlacedGroup(GroupId group) { return group > kFirstNamespaceGroup; }
// Every id of a group is below this.
inline constexpr GroupId kGroupIdLimit = 1 << 14;

// Stateids name the shard of their file system, counted from 1, and never a group.
inline constexpr uint32_t kOnlyShardTag = 1;

// A member of a Raft group or a data node. 0 is nobody.
using NodeId = uint32_t;

using FileSystemId = uint64_t;
inline constexpr FileSystemId kPseudoFileSystem = 0;  // the root that lists the file systems

// Inode number: shard of the file system in the top 16 bits, a counter below. 64 bits on the wire
// (fileid4). The root directory of a file system is inode 1 of shard 0.
using InodeId = uint64_t;
inline constexpr int kInodeCounterBits = 48;
inline constexpr InodeId kRootInode = 1;

constexpr uint16_t ShardOf(InodeId inode) {
  return static_cast<uint16_t>(inode >> kInodeCounterBits);
}
constexpr InodeId MakeInodeId(uint16_t shard, uint64_t counter) {
  return (static_cast<uint64_t>(shard) << kInodeCounterBits) |
         (counter & ((uint64_t{1} << kInodeCounterBits) - 1));
}

// On disk: never renumber. Colder classes have higher numbers.
enum class StorageClass : uint8_t { kStandard = 0, kInfrequentAccess = 1, kArchive = 2 };

// A placement group's id: storage class (2 bits) | in one zone (1 bit) | number from 1 (13 bits).
// So the metadata knows the class of a blob without the cluster map.
constexpr uint16_t MakePlacementGroupId(StorageClass storage_class, bool one_zone,
                                        uint32_t number) {
  return static_cast<uint16_t>(static_cast<uint32_t>(storage_class) << 14 |
                               (one_zone ? 1u << 13 : 0) | number);
}
constexpr StorageClass ClassOfPlacementGroup(uint32_t id) {
  return static_cast<StorageClass>(id >> 14 & 3);
}
constexpr uint32_t NumberOfPlacementGroup(uint32_t id) { return id & ((1u << 13) - 1); }

// Number 0 of a cold class is in no cluster map. It stands for the bucket, where each blob is one
// object.
inline constexpr uint16_t kBucketGroups[] = {
    MakePlacementGroupId(StorageClass::kInfrequentAccess, false, 0),
    MakePlacementGroupId(StorageClass::kArchive, false, 0)};
constexpr bool IsBucketGroup(uint32_t id) {
  return id == kBucketGroups[0] || id == kBucketGroups[1];
}

// Names an immutable blob for ever.
//   high: placement group (16 bits) | creation time, Unix milliseconds (48 bits)
//   low:  version of the data key that encrypts it (8 bits; 0 where nothing is encrypted) | random
// The time lets the collector tell a blob that nobody refers to from one whose commit is under way.
struct BlobId {
  uint64_t high = 0;
  uint64_t low = 0;

  constexpr uint16_t placement_group() const { return static_cast<uint16_t>(high >> 48); }
  constexpr StorageClass storage_class() const { return ClassOfPlacementGroup(placement_group()); }
  constexpr bool in_bucket() const { return IsBucketGroup(placement_group()); }
  constexpr uint8_t data_key() const { return static_cast<uint8_t>(low >> 56); }
  constexpr uint64_t created_ms() const { return high & ((uint64_t{1} << 48) - 1); }
  static constexpr BlobId Make(uint16_t placement_group, uint64_t created_ms, uint64_t random,
                               uint8_t data_key = 0) {
    return {
        (static_cast<uint64_t>(placement_group) << 48) | (created_ms & ((uint64_t{1} << 48) - 1)),
        (static_cast<uint64_t>(data_key) << 56) | (random & ((uint64_t{1} << 56) - 1))};
  }
  friend constexpr auto operator<=>(const BlobId&, const BlobId&) = default;
  template <typename H>
  friend H AbslHashValue(H h, const BlobId& id) {
    return H::combine(std::move(h), id.high, id.low);
  }
};

// One Reed-Solomon fragment of a blob: index below k is data, from k on parity.
struct FragmentId {
  BlobId blob;
  uint32_t index = 0;

  friend constexpr auto operator<=>(const FragmentId&, const FragmentId&) = default;
  template <typename H>
  friend H AbslHashValue(H h, const FragmentId& id) {
    return H::combine(std::move(h), id.blob, id.index);
  }
};

}  // namespace openefs
