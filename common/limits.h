// Limits that more than one folder must agree on. Those of one folder stand in that folder.
#pragma once

#include <cstdint>

namespace openefs {

// The largest READ and WRITE, and so the largest blob a client's write makes. Linux asks for 1 MiB.
inline constexpr uint32_t kMaxIoBytes = 1u << 20;

// Writes up to here travel inside the Raft entry: one round trip, one fsync, three AZs.
inline constexpr uint32_t kInlineBytes = 16u << 10;

inline constexpr uint32_t kMaxNameBytes = 255;                 // as EFS and POSIX NAME_MAX
inline constexpr uint32_t kMaxSymlinkBytes = 4080;             // as EFS
inline constexpr uint32_t kMaxLinks = 65'000;                  // EFS stops at 177
inline constexpr uint64_t kMaxFileBytes = 52'673'613'135'872;  // 47.9 TiB, as EFS
inline constexpr uint32_t kMaxGroups = 16;                     // AUTH_SYS, RFC 5531 appendix A
inline constexpr uint32_t kMaxSlots = 64;                      // per session: Linux asks for 64
inline constexpr uint32_t kMaxOperations = 64;                 // in one COMPOUND

// Extended attributes. Names and values are as long as Linux allows, whose names begin with
// "user.". The limits for one file bound the work of removing it.
inline constexpr uint32_t kMaxXattrNameBytes = 250;
inline constexpr uint32_t kMaxXattrValueBytes = 64u << 10;
inline constexpr uint32_t kMaxXattrsPerFile = 128;
inline constexpr uint32_t kMaxXattrBytesPerFile = 256u << 10;  // names and values

// The alignment of CLONE's ranges, as in local file systems.
inline constexpr uint32_t kCloneBlockBytes = 4'096;
// SEEK reports data and holes in these units. tar and qemu-img assume whole sectors.
inline constexpr uint32_t kSeekBlockBytes = 4'096;
// A local copy_file_range returns less than 2 GiB, and programs keep its result in an int.
inline constexpr uint64_t kMaxCopyBytes = (uint64_t{2} << 30) - kMaxIoBytes;

// NFSv4.0 clients count their requests up. A front-end takes 128 from a connection before it has
// answered any, so few of those that come again after the connection broke share a slot.
inline constexpr uint32_t kReplaySlots = 256;  // per address of clients

// A blob that no entry refers to this long after its creation is garbage; a commit that comes
// later than half of it is refused, so the two never meet.
inline constexpr uint64_t kBlobOrphanMs = 2 * 60 * 60 * 1000;

// Recalled delegations in one answer of the metadata. Whoever gets so many asks for those behind
// them.
inline constexpr int kMaxListedRecalls = 256;

// In one operation of proto/meter.proto: each takes a few milliseconds at most.
inline constexpr int kMaxIoReports = 64;
inline constexpr int kMaxDemands = 1'024;
inline constexpr int kMaxLifecycleFiles = 512;
inline constexpr int kMaxFoundDirectories = 256;
// Placement groups of Regional Standard. One entry changes all groups when a data node has lost its
// disk.
inline constexpr uint32_t kMaxPlacementGroups = 4'096;
// Placement groups of each class beside those of Regional Standard: enough for eight zones.
inline constexpr uint32_t kMaxPoolGroups = 1'024;

}  // namespace openefs
