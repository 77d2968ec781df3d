// A restore's checkpoint is in the system group, and its files are in groups that can go back in
// time without it. So each step ends by raising a counter, the mark, in every shard of the
// destination. A shard whose mark is below the checkpoint's has lost restored files.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

// FAILED_PRECONDITION: a shard is below `mark`.
absl::Status CheckRestoreMark(JobContext& job, FileSystemId fs, uint64_t mark);

// Checks `mark`, runs the step and returns the next mark.
// UNAVAILABLE also if a shard was recovered meanwhile, which may have lost a part of the step.
absl::StatusOr<uint64_t> RunMarkedStep(JobContext& job, FileSystemId fs, uint64_t mark,
                                       absl::FunctionRef<absl::Status()> step);

}  // namespace openefs::control
