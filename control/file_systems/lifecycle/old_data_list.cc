#include "control/file_systems/lifecycle/old_data_list.h"

#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/file_systems/lifecycle/rewrite_run.h"
#include "control/file_systems/lifecycle/wide_blobs.h"
#include "metadata/contract/merge_key.h"

namespace openefs::control {
namespace {

// Moves `step` behind the list, unless that fails.
absl::StatusOr<std::vector<Rewrite>> TakeOldData(JobContext& context, GroupId group,
                                                 pb::MergesResult runs,
                                                 const metadata::DataHome& home,
                                                 OldDataStep* step) {
  if (runs.merges().empty()) return absl::InternalError("a list without an end");
  for (const pb::TrackExtents& track : runs.track())
    OPENEFS_RETURN_IF_ERROR(TrackRows(context, group, track));
  const int listed = runs.merges_size() - 1;
  step->after = runs.merges(listed).key();
  const int kept = step->after.empty()
                       ? listed
                       : RunsOfFilledBlobs(context.cluster->map(), home.zone, runs, listed);
  if (kept < listed)
    step->after = metadata::OldDataFrom(runs.merges(kept).key(), runs.merges(kept).offset());
  std::vector<Rewrite> rewrites;
  rewrites.reserve(kept);
  for (int i = 0; i < kept; ++i) rewrites.push_back({std::move(*runs.mutable_merges(i)), home});
  step->found |= !rewrites.empty() || !runs.track().empty() || runs.skipped();
  step->has_more = !rewrites.empty() && !step->after.empty();
  return rewrites;
}

}  // namespace

absl::StatusOr<OldDataStep> RewriteOldData(JobContext& context, GroupId group,
                                           pb::MergesResult runs, const metadata::DataHome& home,
                                           const ListOldDataAfter& list) {
  OldDataStep step;
  OPENEFS_ASSIGN_OR_RETURN(std::vector<Rewrite> rewrites,
                           TakeOldData(context, group, std::move(runs), home, &step));
  // The next step meets an error again, and reports it.
  const auto list_more = [&]() -> std::optional<std::vector<Rewrite>> {
    if (step.after.empty()) return std::nullopt;
    absl::StatusOr<pb::MergesResult> listed = list(step.after);
    if (!listed.ok()) return std::nullopt;
    auto more = TakeOldData(context, group, *std::move(listed), home, &step);
    if (!more.ok()) return std::nullopt;
    return *std::move(more);
  };
  OPENEFS_ASSIGN_OR_RETURN(
      const Rewritten rewritten,
      RewriteRuns(context, group, std::move(rewrites), {.old_data = true, .list_more = list_more}));
  step.bytes = rewritten.bytes;
  return step;
}

}  // namespace openefs::control
