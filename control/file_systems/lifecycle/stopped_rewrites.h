// Merges, transitions, relocations and re-encryption work by group, and stop together for a file
// system whose commit has met a violated invariant. Each further attempt would waste a blob.
#pragma once

#include <set>
#include <string>

#include "control/core/scheduler/job.h"

namespace openefs::control {

// Both use whole file systems, not shards.
absl::StatusOr<std::set<FileSystemId>> FindStoppedRewrites(JobContext& context);
void StopRewrites(JobContext& context, FileSystemId fs, const std::string& violation);

}  // namespace openefs::control
