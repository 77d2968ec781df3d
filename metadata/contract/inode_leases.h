// What front-ends and the metadata service agree on about leased inodes (docs/internals/leases.md).
#pragma once

#include <bitset>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "common/ids.h"

namespace openefs::metadata {

// Inode numbers are sequential, so files that were installed together share a block.
inline constexpr uint64_t kInodesPerBlock = 256;
constexpr uint64_t BlockOf(InodeId inode) { return inode / kInodesPerBlock; }
constexpr size_t PlaceInBlock(InodeId inode) { return inode % kInodesPerBlock; }

// Some inodes of one block.
using InodeSet = std::bitset<kInodesPerBlock>;
std::string EncodeInodeSet(const InodeSet& inodes);
// Missing bytes count as zeros, and surplus ones are ignored.
InodeSet DecodeInodeSet(absl::string_view bytes);

// One entry removes a holder with all that it has.
inline constexpr int kMaxBlocksPerHolder = 1'024;
inline constexpr int kMaxClientsPerHolder = 1'024;
// Of one ChangeLeases. Each wanted block or client costs up to a thousand rows.
inline constexpr int kMaxWantedPerChange = 8;
inline constexpr int kMaxOpensPerChange = 512;
// A client with more open files opens further ones at the leader.
inline constexpr size_t kMaxOpensOfClaimedClient = 1'024;
// Of one leased read: more than a page of 64 KiB of a directory has.
inline constexpr size_t kMaxInodesPerLeasedRead = 1'024;

// The name that the load generator gives in EXCHANGE_ID. It answers a request to reclaim, as Linux
// does, so front-ends may open files for it.
inline constexpr absl::string_view kLoadGeneratorName = "openefs-bench";

// The ids of opens that front-ends make are random, with this bit. The counters of groups begin
// below 2^62 and never reach it.
inline constexpr uint64_t kLeasedStateBit = uint64_t{1} << 63;
constexpr bool IsLeasedState(uint64_t state) { return (state & kLeasedStateBit) != 0; }

}  // namespace openefs::metadata
