// Balancing: begins migrations of shards, one at a time, until each Max I/O file system lies evenly
// in the groups (control/cluster/groups/shard_plan.h). So it gets the use of metadata nodes that
// are added.
#include <map>
#include <set>

#include "common/shards.h"
#include "control/cluster/groups/jobs.h"
#include "control/cluster/groups/migration.h"
#include "control/cluster/groups/shard_plan.h"
#include "control/core/records/system_client.h"
#include "control/core/scheduler/job.h"
#include "metadata/client/shards/settlement.h"

namespace openefs::control {
namespace {

constexpr int64_t kIntervalMs = 1'000;
constexpr int64_t kPatienceMs = 2'000;
// A group gets no shard for so long after a migration to it was given up or cancelled.
constexpr int64_t kRestMs = 10 * 60'000;

// File systems that are being made or deleted are left alone. Their shard 0 tells.
absl::StatusOr<std::optional<ShardMove>> FindMove(JobContext& context,
                                                  const std::set<GroupId>& avoided) {
  pb::ClusterState state = *context.cluster;
  pb::Operation read;
  read.mutable_read_shard();
  while (const std::optional<ShardMove> move = PlanShardMove(state, avoided)) {
    const FileSystemId whole = WholeFileSystem(move->shard);
    const auto results = ExecuteEach(context.metadata, {metadata::SegmentFor(whole, read)},
                                     {.signal = context.signal, .timeout_ms = kPatienceMs});
    if (results[0].ok()) return move;
    if (metadata::RefusalOf(results[0].status()) != pb::FS_STALE) return results[0].status();
    const auto is_of_it = [whole](const auto& fs) { return WholeFileSystem(fs.fs_id()) == whole; };
    auto& all = *state.mutable_file_systems();
    all.erase(std::remove_if(all.begin(), all.end(), is_of_it), all.end());
  }
  return std::nullopt;
}

class BalanceShardsJob final : public Job {
 public:
  const char* name() const override { return "balance_shards"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  bool HasWork(const pb::ClusterState& cluster) const override {
    return PlanShardMove(cluster).has_value();
  }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  std::set<GroupId> FindRestingGroups(const JobContext& context);

  std::optional<ShardMove> last_;  // until it has ended
  std::map<GroupId, int64_t> rests_until_ms_;
};

// Either the shard or the group may have been the reason of a failure, so the next move has another
// of both.
std::set<GroupId> BalanceShardsJob::FindRestingGroups(const JobContext& context) {
  const int64_t now_ms = context.clock.MonotonicMs();
  for (const pb::FileSystem& fs : context.cluster->file_systems()) {
    if (!last_ || fs.fs_id() != last_->shard || fs.has_migration()) continue;
    if (!fs.migration_failure().empty()) rests_until_ms_[last_->to] = now_ms + kRestMs;
    last_.reset();
  }
  std::set<GroupId> resting;
  for (const auto& [group, until_ms] : rests_until_ms_) {
    if (now_ms < until_ms) resting.insert(group);
  }
  return resting;
}

absl::StatusOr<RoundEnd> BalanceShardsJob::RunRound(JobContext& context) {
  if (const auto taken = TakeNewestState(context); !taken.ok()) return taken.status();
  const auto found = FindMove(context, FindRestingGroups(context));
  if (!found.ok()) return found.status();
  const std::optional<ShardMove>& move = *found;
  if (!move) return RoundEnd::kIdle;
  const auto begun = BeginMigration(context.metadata, move->shard, move->to);
  if (!begun.ok()) return begun.status();
  last_ = move;
  context.items.Add();
  return RoundEnd::kDone;
}

}  // namespace

std::unique_ptr<Job> MakeBalanceShardsJob() { return std::make_unique<BalanceShardsJob>(); }

}  // namespace openefs::control
