// Files that were written in small pieces: which they are, and which runs of their extents are
// worth being written anew as one blob. control/lifecycle/merge_extents.cc does that.
//
// A write costs nothing but one small write in kSmallWritesPerLook: then the file goes to the merge
// queue, if it is not there. So does a file that has lost a part of a blob. Its pieces are merged
// once it has been left alone for kQuietMs. In a file that is never left alone only what wastes
// space is rewritten (wasteful_runs.h), in a pass every BusyPassIntervalMs.
//
// A file that moves to another storage class (lifecycle.h) is in the same queue. Each of its runs
// that has bytes in another class is worth being written anew.
//
// Extents that clones or snapshots use are never replaced. Small ones among them are packed into a
// blob in place (rewrite_in_place.h), and shared blobs are relocated (relocation.h).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "metadata/schema/extents.h"

namespace openefs::metadata {

inline constexpr uint64_t kSmallWriteBytes = 64 << 10;
inline constexpr uint64_t kSmallWritesPerLook = 16;
inline constexpr uint64_t kQuietMs = 60'000;
// Fewer pieces than this are left as they are.
inline constexpr int kLeastMerged = 8;

// After a write of `length` bytes.
void NoteWrite(const FileData& data, uint64_t length);
// After a write or a truncation that has set FileData::trimmed_blob.
void NoteTrimmedBlob(const FileData& data);
// Whether clients have changed the file within kQuietMs. A move does not wait for them.
bool IsBusy(const pb::InodeRecord& file, uint64_t now_ms);
uint64_t BusyPassIntervalMs(const pb::InodeRecord& file);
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

uint64_t BytesOf(const pb::ReadPlanResult& plan);

// Looks at a file from `*from` on and moves it behind what was looked at; UINT64_MAX: to the end.
// Stops at the first run that is worth merging, or after `max_rows` rows and a little. Adds the
// rows that are left to relocation to `track`, and stops at kRowsToTrack. Without it, sharing is
// ignored.
std::optional<ScatteredRun> FindScatteredRun(const Transaction& txn, FileSystemId fs, InodeId inode,
                                             const pb::InodeRecord& record, uint64_t max_rows,
                                             uint64_t* from, bool only_wasteful = false,
                                             pb::TrackExtents* track = nullptr);

}  // namespace openefs::metadata
