// Purging: frees the extents that removals and truncations of large files left for later, a bounded
// number in each entry.
#include <algorithm>
#include <utility>

#include "control/core/scheduler/group_turns.h"
#include "control/core/scheduler/job.h"
#include "control/file_systems/lifecycle/jobs.h"

namespace openefs::control {
namespace {

constexpr int64_t kIntervalMs = 1'000;
// Asking costs a log entry in every group, also for nothing.
constexpr int64_t kIdleIntervalMs = 8'000;
// The metadata service takes fewer at once if it wants to.
constexpr uint32_t kMaxExtents = 1'024;
// Entries in a round of one group: the other groups wait meanwhile.
constexpr int kMaxEntries = 16;

class PurgeOrphansJob final : public Job {
 public:
  const char* name() const override { return "purge_orphans"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  int64_t idle_interval_ms() const override { return kIdleIntervalMs; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  static absl::StatusOr<RoundEnd> PurgeGroup(JobContext& context, GroupId group);

  GroupTurns turns_;
};

absl::StatusOr<RoundEnd> PurgeOrphansJob::RunRound(JobContext& context) {
  return turns_.Run(context, [&](GroupId group) { return PurgeGroup(context, group); });
}

absl::StatusOr<RoundEnd> PurgeOrphansJob::PurgeGroup(JobContext& context, GroupId group) {
  for (int entry = 0; entry < kMaxEntries; ++entry) {
    pb::Operation purge;
    purge.mutable_purge_orphans()->set_max_extents(kMaxExtents);
    purge.mutable_purge_orphans()->set_needs_space(NeedsSpace(*context.cluster));
    const auto purged =
        Execute(context.metadata, group, std::move(purge), {.signal = context.signal});
    if (!purged.ok()) return purged.status();
    if (!purged->purge().more()) return entry == 0 ? RoundEnd::kIdle : RoundEnd::kDone;
    context.items.Add();
  }
  return RoundEnd::kMore;
}

}  // namespace

std::unique_ptr<Job> MakePurgeOrphansJob() { return std::make_unique<PurgeOrphansJob>(); }

}  // namespace openefs::control
