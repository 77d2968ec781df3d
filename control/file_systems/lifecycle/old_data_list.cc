#include "control/file_systems/lifecycle/old_data_list.h"

#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/file_systems/lifecycle/rewrite_run.h"
#include "control/file_systems/lifecycle/wide_blobs.h"
#include "metadata/contract/merge_key.h"

namespace openefs::control {

absl::StatusOr<OldDataStep> RewriteOldData(JobContext& context, GroupId group,
                                           pb::MergesResult runs, const metadata::DataHome& home) {
  if (runs.merges().empty()) return absl::InternalError("a list without an end");
  const int listed = runs.merges_size() - 1;
  OldDataStep step{.after = runs.merges(listed).key()};
  const int kept = step.after.empty()
                       ? listed
                       : RunsOfFilledBlobs(context.cluster->map(), home.zone, runs, listed);
  if (kept < listed)
    step.after = metadata::OldDataFrom(runs.merges(kept).key(), runs.merges(kept).offset());
  std::vector<Rewrite> rewrites;
  for (int i = 0; i < kept; ++i) rewrites.push_back({std::move(*runs.mutable_merges(i)), home});
  for (const pb::TrackExtents& track : runs.track())
    OPENEFS_RETURN_IF_ERROR(TrackRows(context, group, track));
  step.found = !rewrites.empty() || !runs.track().empty() || runs.skipped();
  step.has_more = !rewrites.empty() && !step.after.empty();
  OPENEFS_ASSIGN_OR_RETURN(const Rewritten rewritten,
                           RewriteRuns(context, group, std::move(rewrites), {.old_data = true}));
  step.bytes = rewritten.bytes;
  return step;
}

}  // namespace openefs::control
