// Files that were written in small pieces: which they are, and which runs of their extents are
// worth being written anew as one blob. control/file_systems/lifecycle/merge_extents.cc does that.
//
// A write costs nothing but one small write in kSmallWritesPerLook: then the file goes to the merge
// queue, if it is not there. So does a file that has lost a part of a blob. Its pieces are merged
// once it has been left alone for kQuietMs. In a file that is never left alone only what wastes
// space is rewritten (wasteful_runs.h), in a pass every BusyPassIntervalMs. The same writes add to
// the file's backlog. At BacklogToDrain a pass begins at once, and takes all inline data.
//
// A file that moves to another storage class (lifecycle.h) is in the same queue. Each of its runs
// that has bytes in another class is worth being written anew.
//
// Extents that clones or snapshots use are never replaced. Small ones among them are packed into a
// blob in place (rewrite_in_place.h), and shared blobs are relocated (relocation.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "metadata/schema/extents.h"

namespace openefs::metadata {

inline constexpr uint64_t kSmallWriteBytes = 64 << 10;
inline constexpr uint64_t kSmallWritesPerLook = 16;
inline constexpr uint64_t kQuietMs = 60'000;
// Fewer pieces than this are left as they are.
inline constexpr int kLeastMerged = 8;
// Runs of one file may share a blob up to this length, which is the limit of the datastore.
inline constexpr uint32_t kMaxWideBlobBytes = 8u << 20;

// After a write of `length` bytes. Returns the file's backlog if this write has raised it and it is
// at least a MiB, and otherwise 0.
uint64_t NoteWrite(const FileData& data, uint64_t length);
// After a write or a truncation that has set FileData::trimmed_blob.
void NoteTrimmedBlob(const FileData& data);
// Whether clients have changed the file within kQuietMs. A move does not wait for them.
bool IsBusy(const pb::InodeRecord& file, uint64_t now_ms);
uint64_t BusyPassIntervalMs(const pb::InodeRecord& file);
uint64_t BacklogToDrain(const pb::InodeRecord& file);
// Whether a pass is due by time, or because the file moves.
bool IsMergeDue(const pb::MergeRecord& merge, const pb::InodeRecord& file, uint64_t now_ms,
                uint32_t rules);
// What a large truncation has left behind counts as cold until it is purged, and has no run.
bool WaitsForPurge(const pb::InodeRecord& file);
// Where the blobs go that take the place of the file's runs.
StorageClass ClassOfMerges(const pb::InodeRecord& record);
// The file goes.
void ForgetMerge(const FileData& data);

// Bytes that are in many pieces. There are no holes of a page or more in them; shorter ones become
// zeros, as in any file system that has blocks.
struct ScatteredRun {
  uint64_t offset = 0;
  pb::ReadPlanResult plan;
  std::vector<uint64_t> extent_ends = {};  // set: these extents are to be packed in place
};

struct RunSearch {
  uint64_t max_rows = 0;        // and a little
  uint64_t until = UINT64_MAX;  // a multiple of kMaxIoBytes
  bool only_wasteful = false;   // a MiB in very many pieces is wasteful too
  bool drains = false;          // any inline data is worth a blob
  // Gets the rows that are left to relocation, up to kRowsToTrack. Null: sharing is ignored.
  pb::TrackExtents* track = nullptr;
};

// Looks at a file from `*from` on and moves it behind what was looked at; UINT64_MAX: to the end.
// Stops at the first run that is worth merging, or at a limit of the search.
std::optional<ScatteredRun> FindScatteredRun(const Transaction& txn, FileSystemId fs, InodeId inode,
                                             const pb::InodeRecord& record, const RunSearch& search,
                                             uint64_t* from);

}  // namespace openefs::metadata
