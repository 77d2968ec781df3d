// One step of COPY or CLONE: the target gets extents that refer to the source's blobs. Inline bytes
// are duplicated. Both files are in one shard, because each shard counts its own blob references.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "metadata/schema/extent_walk.h"

namespace openefs::metadata {

// Of either file, in one step.
inline constexpr size_t kMaxSharedExtents = 256;
// A step that need not be atomic ends after writing so much, which keeps write batches small.
inline constexpr uint64_t kShareStepBytes = 1 << 20;

struct ShareRange {
  uint64_t source_offset = 0;
  uint64_t target_offset = 0;
  uint64_t count = 0;
};

struct SharePlan {
  uint64_t count = 0;           // the bytes of the range that this step covers, with their holes
  std::vector<Extent> extents;  // at their offsets in the target
  uint64_t metadata_bytes = 0;  // of their rows
  uint32_t oldest_data_key = UINT32_MAX;
  bool fragmented = false;                // many small extents, or parts of blobs
  std::vector<std::string> cold_sources;  // the keys of the source's extents in a colder class
};

// The first step of a range that lies within the source and is not empty. Covers at least one byte.
SharePlan PlanSharing(const FileExtents& source, const FileExtents& target, ShareRange range,
                      uint64_t max_metadata_bytes);

// Gives the target the plan's extents from `begin` on. `staged`: as for ReplaceExtents.
void ShareExtents(const FileData& target, uint64_t begin, SharePlan* plan, bool staged);

// Tells the merge queue and the life cycle that the file has received `count` shared bytes.
void NoteSharing(const FileData& target, uint64_t count, bool fragmented);

}  // namespace openefs::metadata
