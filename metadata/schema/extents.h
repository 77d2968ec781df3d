// The bytes of regular files: runs of inline data and parts of blobs, holes between them.
//
// Extents of one file never overlap. Each stands under the offset where it ends, so that a forward
// scan from offset + 1 begins with the one that covers the offset.
//
// Truncating or removing a file of any size is one entry of bounded work: up to
// kMaxExtentsPerEntry extents are freed at once; with more, a truncation adds a "cut" to the inode
// (offset, generation) and the file goes to the purge queue. Extents at or beyond a cut's offset
// and older than its generation are dead: nothing reads them, a write over them drops them, and
// PurgeExtents frees them in bounded steps. Extents written later are younger than the cut and
// live. docs/decisions/0006-truncation.md has the alternatives.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "common/ids.h"
#include "metadata/contract/cuts.h"
#include "metadata/kv/transaction.h"
#include "proto/metadata.pb.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// Freed within one operation; about 10 ms of work. Keeps the applier answering.
inline constexpr size_t kMaxExtentsPerEntry = 1'000;
// What is joined: whole pages stay as they were written, for each time one of them is written again
// all that it was joined with would be written with it. Two pieces are joined if one is smaller.
inline constexpr size_t kExtentPageBytes = 4'096;
// Looked at by one READ, which is answered with fewer bytes then than it asked for. A file that was
// written in blocks of 4 KiB has a quarter of them in the largest READ.
inline constexpr size_t kMaxExtentsPerRead = 1'024;

struct Extent {
  uint64_t begin = 0;
  uint64_t end = 0;
  pb::ExtentRecord record;
};

// One file's bytes under change. The record's data_bytes, data_generation and cuts are kept; size
// and times are the caller's, and so is storing it.
struct FileData {
  Transaction& txn;
  FileSystemId fs;
  InodeId inode;
  pb::InodeRecord& record;
  uint64_t now_ms;     // of the entry, for the collect queue
  uint32_t rules = 0;  // of the entry, for the life cycle
  // If given, it is set when bytes of a blob are dropped while others of it may stay in use.
  bool* trimmed_blob = nullptr;
};

// Puts `bytes` (1 to kInlineBytes) at `offset` in place of what was there. Inline neighbours are
// joined while they stay within kInlineBytes. Returns how many of the bytes are written now: all,
// or as many as lie over the first `max_extents` there. Writing the same again goes on from there.
[[nodiscard]] uint64_t WriteInlineExtent(FileData data, uint64_t offset, absl::string_view bytes,
                                         uint64_t max_extents);

// The same with a blob of which the extent uses all. It must not be doomed.
[[nodiscard]] uint64_t WriteBlobExtent(FileData data, uint64_t offset, const pb::NewBlob& blob,
                                       uint64_t max_extents);

// The part of an extent that lies in [begin, end), which must overlap it.
Extent ClipExtent(const Extent& whole, uint64_t begin, uint64_t end);

// Puts `extents`, and holes between them, in place of [begin, end). The caller has bounded the
// extents that are there. `staged` extents go into an empty range, and any cut covers them.
void ReplaceExtents(FileData data, uint64_t begin, uint64_t end, std::vector<Extent> extents,
                    bool staged);

// Makes [begin, end) a hole. False: it stopped after `max_extents`, and the same call goes on.
[[nodiscard]] bool PunchExtents(FileData data, uint64_t begin, uint64_t end, uint64_t max_extents);

// Everything from `size` on goes. False: too many cuts wait already; nothing was done.
[[nodiscard]] bool TruncateExtents(FileData data, uint64_t size);

// The file goes: frees its extents, or leaves them to the purge queue if they are many. Call it
// before the inode's record is deleted, which the caller does.
void FreeAllExtents(FileData data);

// The bytes [offset, offset + count), which the caller has cut to the file's size, as pieces
// without gaps. Returns how many bytes that are: all, or as many as the first `max_extents` hold.
[[nodiscard]] uint64_t PlanExtents(const Transaction& txn, FileSystemId fs, InodeId inode,
                                   const pb::InodeRecord& record, uint64_t offset, uint64_t count,
                                   uint64_t max_extents, pb::ReadPlanResult* plan);

// The same for bytes that lie in one extent, where that ends as those of files do that were written
// from the beginning in the largest WRITEs: finding one row costs a fraction of a scan. False: it
// is not there, and nothing was added to the plan.
[[nodiscard]] bool PlanOneExtent(const Transaction& txn, FileSystemId fs, InodeId inode,
                                 const pb::InodeRecord& record, uint64_t offset, uint64_t count,
                                 pb::ReadPlanResult* plan);

// Where the first extent begins that reaches beyond `offset`, or `offset` if that lies in it.
// UINT64_MAX: there is none.
uint64_t FirstExtentAt(const Transaction& txn, FileSystemId fs, InodeId inode, uint64_t offset);

// Frees dead extents of a file in the purge queue, looking at no more than *budget extents and
// lowering it. `record` is null if the file is gone. True: done, the queue entry is deleted.
bool PurgeExtents(Transaction& txn, FileSystemId fs, InodeId inode, pb::InodeRecord* record,
                  uint64_t now_ms, size_t* budget);

// Those that begin before `end`, from the one that covers `begin`; at most `limit`. Dead ones too.
std::vector<Extent> ReadExtents(const Transaction& txn, FileSystemId fs, InodeId inode,
                                uint64_t begin, uint64_t end, size_t limit);

// At least the bytes of its extents that live. Those that wait for the purge seldom count.
uint64_t LiveBytesOf(const pb::InodeRecord& file);

// These append to a plan.
void AddHole(uint64_t length, pb::ReadPlanResult* plan);
void AddPiece(Extent part, pb::ReadPlanResult* plan);

// Updates the file's byte counts. `sign`: 1 for an extent that comes, -1 for one that goes.
void CountExtent(const pb::ExtentRecord& extent, int64_t sign, pb::InodeRecord* file);

// Inline bytes are in Standard.
StorageClass ClassOfExtent(const pb::ExtentRecord& extent);

}  // namespace openefs::metadata
