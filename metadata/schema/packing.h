// Packing moves the inline bytes of idle files into blobs that many files share.
//
// A packed extent keeps its key, length and generation, and neither a version nor its inode is
// written. So no attribute, quota or diff changes. The extent is tracked, and relocation.h compacts
// its pack and gives it a new key.
//
// The queue has one row for each block of inode numbers that may have extents to pack, so most
// writes only find their row. A scan adds the blocks that were written before kRulesPacking.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "metadata/schema/extents.h"

namespace openefs::metadata {

inline constexpr InodeId kInodesPerPackBlock = 256;
// Of one pack, which one entry commits.
inline constexpr int kMaxPackedExtents = 512;
// A blob range and its back reference take about 100 bytes, so shorter extents stay inline.
inline constexpr uint64_t kMinPackedBytes = 128;

constexpr InodeId PackBlockOf(InodeId inode) { return inode - inode % kInodesPerPackBlock; }

// After an extent that ends at `end` was stored.
void QueueForPacking(const FileData& data, uint64_t end, const pb::ExtentRecord& extent);

// Visits the files from `first` to the end of its block that have extents to pack, dead ones
// included. Those of one file fit into a pack. Reads under 9,000 rows. False: `visit` said so.
using PackableVisitor = absl::FunctionRef<bool(InodeId, const std::vector<Extent>&)>;
bool VisitPackableFiles(const Transaction& txn, FileSystemId fs, InodeId first,
                        PackableVisitor visit);

// Whether the file has been unused for `idle_ms`, or unchanged for much longer.
bool IsIdleForPacking(const pb::InodeRecord& file, uint64_t idle_ms, uint64_t now_ms);

// Takes a block out of the queue, or lets it wait anew if it still has extents to pack.
void ReviewPackBlock(Transaction& txn, FileSystemId fs, InodeId block, uint64_t now_ms);

// Whether the scan has extents ahead of it.
bool NeedsPackScan(const Transaction& txn, FileSystemId fs);
// Queues the next few blocks that have extents.
void ContinuePackScan(Transaction& txn, FileSystemId fs);

// For a file system that is deleted. True: all rows are gone.
bool RemovePackQueue(Transaction& txn, FileSystemId fs);

}  // namespace openefs::metadata
