// Balancing: begins migrations of shards, one at a time, until each Max I/O file system lies evenly
// in the groups (control/groups/shard_plan.h). So it gets the use of metadata nodes that are added.
#include "common/shards.h"
#include "control/groups/migration.h"
#include "control/groups/shard_plan.h"
#include "control/jobs/job.h"
#include "control/system_client.h"
#include "metadata/client/shards/settlement.h"

namespace openefs::control {
namespace {

constexpr int64_t kIntervalMs = 1'000;
constexpr int64_t kPatienceMs = 2'000;
// After a migration that was given up or cancelled.
constexpr int64_t kRestMs = 10 * 60'000;

// File systems that are being made or deleted are left alone. Their shard 0 tells.
absl::StatusOr<std::optional<ShardMove>> FindMove(JobContext& context) {
  pb::ClusterState state = *context.cluster;
  pb::Operation read;
  read.mutable_read_shard();
  while (const std::optional<ShardMove> move = PlanShardMove(state)) {
    const FileSystemId whole = WholeFileSystem(move->shard);
    const auto results = ExecuteEachWithin(kPatienceMs, context.metadata,
                                           {metadata::SegmentFor(whole, read)}, context.signal);
    if (results[0].ok()) return move;
    if (!absl::IsNotFound(results[0].status())) return results[0].status();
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
  bool HasLastFailed(const pb::ClusterState& cluster) const;

  FileSystemId last_ = 0;
  int64_t last_ms_ = 0;
};

bool BalanceShardsJob::HasLastFailed(const pb::ClusterState& cluster) const {
  const auto last = std::ranges::find(cluster.file_systems(), last_, &pb::FileSystem::fs_id);
  return last != cluster.file_systems().end() && !last->migration_failure().empty();
}

absl::StatusOr<RoundEnd> BalanceShardsJob::RunRound(JobContext& context) {
  if (const auto taken = TakeNewestState(context); !taken.ok()) return taken.status();
  const int64_t now_ms = context.clock.MonotonicMs();
  const auto found = FindMove(context);
  if (!found.ok()) return found.status();
  const std::optional<ShardMove>& move = *found;
  if (!move || (HasLastFailed(*context.cluster) && now_ms < last_ms_ + kRestMs))
    return RoundEnd::kIdle;
  const auto begun = BeginMigration(context.metadata, move->shard, move->to);
  if (!begun.ok()) return begun.status();
  last_ = move->shard;
  last_ms_ = now_ms;
  context.items.Add();
  return RoundEnd::kDone;
}

}  // namespace

std::unique_ptr<Job> MakeBalanceShardsJob() { return std::make_unique<BalanceShardsJob>(); }

}  // namespace openefs::control
