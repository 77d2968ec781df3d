#include "control/file_systems/lifecycle/stopped_rewrites.h"

#include <algorithm>

#include "common/assign_or_return.h"
#include "control/core/scheduler/stopped_jobs.h"

namespace openefs::control {
namespace {

constexpr char kStoppedRewritesJob[] = "rewrite_data";

}  // namespace

absl::StatusOr<std::set<FileSystemId>> FindStoppedRewrites(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<StoppedJob> all, ListStoppedJobs(records));
  const auto& file_systems = context.cluster->file_systems();
  std::set<FileSystemId> stopped;
  for (const StoppedJob& each : all) {
    if (each.job != kStoppedRewritesJob) continue;
    const auto named = std::ranges::find(file_systems, each.subject, &pb::FileSystem::name);
    if (named != file_systems.end()) stopped.insert(named->fs_id());
  }
  return stopped;
}

void StopRewrites(JobContext& context, FileSystemId fs, const std::string& violation) {
  const auto& file_systems = context.cluster->file_systems();
  const auto named = std::ranges::find(file_systems, fs, &pb::FileSystem::fs_id);
  if (named == file_systems.end()) return;
  // If the stop is not stored, the next commit is refused as this one was.
  JobGuard(metadata::RecordStore(&context.metadata, context.signal), kStoppedRewritesJob,
           named->name())
      .StopIfViolated(ViolationStatus(violation))
      .IgnoreError();
}

}  // namespace openefs::control
