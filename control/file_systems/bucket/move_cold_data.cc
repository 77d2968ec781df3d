// Brings existing cold data to where the cluster map wants it: from the disks into a new bucket, or
// from a draining bucket back to the disks. Passes over all file systems go on until one finds
// nothing. A drained bucket then leaves the map, and keeps its objects.
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/limits.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/cluster/placement/headroom.h"
#include "control/cluster/repair/define_groups.h"
#include "control/core/records/test_scale.h"
#include "control/core/scheduler/fence.h"
#include "control/file_systems/bucket/bucket_records.h"
#include "control/file_systems/bucket/jobs.h"
#include "control/file_systems/bucket/object_comparison.h"
#include "control/file_systems/lifecycle/old_data_list.h"
#include "control/file_systems/lifecycle/rewrite_run.h"
#include "control/file_systems/lifecycle/rewrite_share.h"

namespace openefs::control {
namespace {

constexpr int64_t kMoveIntervalMs = 5'000;
constexpr int64_t kProgressMs = 2'000;
// A pass that moved nothing is followed by a rest so many times as long.
constexpr int64_t kRestFactor = 10;

struct MovePass {
  uint64_t membership = 0;
  int64_t began_ms = 0;
  FileSystemId shard = 0;  // the lowest that is not done
  std::string after = {};
  bool found = false;
  bool got_on = false;
  std::string pause = {};  // why something could not move
};

// The pools of the listed runs must exist, and have room.
absl::Status PrepareDisks(JobContext& context, const pb::MergesResult& runs,
                          const std::string& zone) {
  const pb::ClusterMap& map = context.cluster->map();
  std::set<Pool> pools;
  for (const pb::MergesResult::Merge& run : runs.merges()) {
    if (run.has_plan()) pools.insert({static_cast<StorageClass>(run.storage_class()), zone});
  }
  for (const Pool& pool : pools) {
    const auto is_of_pool = [&pool](const auto& group) { return Pool::Of(group) == pool; };
    if (std::ranges::none_of(map.placement_groups(), is_of_pool)) {
      OPENEFS_RETURN_IF_ERROR(
          DefinePlacementGroups(context.metadata, *context.cluster, pool, context.signal));
      return absl::AbortedError("the map has a new pool");
    }
    if (!CheckHeadroom(map, pool).ok())
      return absl::ResourceExhaustedError("pool " + pool.Name() + " is low on space");
    if (!TakesMoves(map, pool))
      return absl::UnavailableError("pool " + pool.Name() + " has data nodes that are down");
  }
  return absl::OkStatus();
}

bool HasColdPool(const pb::ClusterMap& map) {
  return std::ranges::any_of(map.placement_groups(), [](const pb::PlacementGroup& group) {
    return ClassOfPlacementGroup(group.id()) != StorageClass::kStandard;
  });
}

class MoveColdDataJob final : public Job {
 public:
  explicit MoveColdDataJob(HomeOf home_of) : home_of_(std::move(home_of)) {}

  const char* name() const override { return "move_cold_data"; }
  int64_t interval_ms() const override { return ScaledWaitMs(kMoveIntervalMs); }
  int64_t longest_pause_ms() const override { return 0; }
  bool HasWork(const pb::ClusterState& state) const override {
    return state.map().has_bucket() && state.map().bucket().membership() != done_membership_;
  }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  absl::StatusOr<RoundEnd> BeginPass(JobContext& context);
  absl::Status MoveSome(JobContext& context, const pb::FileSystem& shard);
  absl::StatusOr<RoundEnd> EndPass(JobContext& context);
  absl::Status SaveProgress(JobContext& context);

  const HomeOf home_of_;
  uint64_t done_membership_ = 0;
  std::optional<MovePass> pass_;
  pb::BucketMove progress_;
  RewriteWindow window_;
  int64_t next_pass_ms_ = 0;
  int64_t next_save_ms_ = 0;
};

absl::StatusOr<RoundEnd> MoveColdDataJob::RunRound(JobContext& context) {
  OPENEFS_RETURN_IF_ERROR(TakeNewestState(context).status());
  if (!HasWork(*context.cluster)) return RoundEnd::kIdle;
  const pb::Bucket& bucket = context.cluster->map().bucket();
  if (!pass_.has_value() || pass_->membership != bucket.membership()) return BeginPass(context);
  const auto& shards = context.cluster->file_systems();
  const auto shard = std::ranges::lower_bound(shards, pass_->shard, {}, &pb::FileSystem::fs_id);
  if (shard == shards.end()) return EndPass(context);
  if (std::exchange(pass_->shard, shard->fs_id()) != shard->fs_id()) pass_->after.clear();
  const absl::Status moved = MoveSome(context, *shard);
  if (absl::IsCancelled(moved)) return moved;
  if (absl::IsAborted(moved)) return RoundEnd::kDone;
  if (!moved.ok()) {  // the other file systems go on
    pass_->pause = absl::StrCat(shard->name(), ": ", moved.message());
    pass_->found = true;
    pass_->after.clear();
  }
  if (pass_->after.empty()) ++pass_->shard;
  if (context.clock.MonotonicMs() >= next_save_ms_) OPENEFS_RETURN_IF_ERROR(SaveProgress(context));
  return RoundEnd::kMore;
}

// The fence comes before the count, so no upload can be committed after a count of zero.
absl::StatusOr<RoundEnd> MoveColdDataJob::BeginPass(JobContext& context) {
  const pb::Bucket bucket = context.cluster->map().bucket();
  const int64_t now_ms = context.clock.MonotonicMs();
  const bool is_new = progress_.membership() != bucket.membership();
  if (!is_new && now_ms < next_pass_ms_) return RoundEnd::kDone;
  metadata::RecordStore records(&context.metadata, context.signal);
  OPENEFS_ASSIGN_OR_RETURN(const BucketReport report, ReadBucketReport(records, bucket, 0));
  progress_ = report.move;
  progress_.set_membership(bucket.membership());
  if (bucket.draining()) {
    OPENEFS_RETURN_IF_ERROR(FenceBucketWriters(context, NamespaceGroups(*context.cluster)));
    OPENEFS_ASSIGN_OR_RETURN(const pb::ObjectCount live, CountLiveObjects(context));
    progress_.set_left_bytes(live.bytes());
    if (live.objects() == 0) {
      OPENEFS_RETURN_IF_ERROR(
          ChangeBucket(context.metadata, context.signal, bucket, pb::SetBucket::REMOVE));
      Log(LogLevel::kInfo, "control.bucket.drained", {{"url", report.bucket.location().url()}});
      return RoundEnd::kDone;
    }
  } else if (progress_.done() || !HasColdPool(context.cluster->map())) {
    progress_.set_done(true);
  }
  OPENEFS_RETURN_IF_ERROR(SaveProgress(context));
  if (progress_.done()) {
    done_membership_ = bucket.membership();
    return RoundEnd::kIdle;
  }
  pass_ = MovePass{bucket.membership(), now_ms};
  return RoundEnd::kMore;
}

absl::Status MoveColdDataJob::MoveSome(JobContext& context, const pb::FileSystem& shard) {
  const bool drains = context.cluster->map().bucket().draining();
  const int64_t began_ms = context.clock.MonotonicMs();
  pb::Operation operation;
  pb::ListOldData& list = *operation.mutable_list_old_data();
  list.set_fs_id(shard.fs_id());
  list.set_place(drains ? pb::ListOldData::BUCKET : pb::ListOldData::COLD_DISKS);
  *list.mutable_share() = window_.Share(context);
  list.set_limit(static_cast<uint32_t>(list.share().max_bytes() / kMaxIoBytes));
  metadata::DataHome home;
  const auto list_after = [&](const std::string& after) -> absl::StatusOr<pb::MergesResult> {
    list.set_after(after);
    auto listed = Execute(context.metadata, shard.groups(0), operation, {.signal = context.signal});
    if (metadata::RefusalOf(listed.status()) == pb::FS_GRACE)
      return absl::UnavailableError("a restore or a sync is writing it");
    OPENEFS_RETURN_IF_ERROR(listed.status());
    pb::MergesResult& runs = *listed->mutable_merges();
    if (runs.merges_size() > 1) {
      OPENEFS_ASSIGN_OR_RETURN(home, home_of_(shard.fs_id()));
      if (drains) OPENEFS_RETURN_IF_ERROR(PrepareDisks(context, runs, home.zone));
      // It goes on from here, as no other file system would get further.
      if (!context.blobs.ReachesBucket(/*writes=*/!drains))
        return absl::AbortedError("the bucket cannot be used");
    }
    return std::move(runs);
  };
  OPENEFS_ASSIGN_OR_RETURN(pb::MergesResult runs, list_after(pass_->after));
  OPENEFS_ASSIGN_OR_RETURN(
      const OldDataStep step,
      RewriteOldData(context, shard.groups(0), std::move(runs), home, list_after));
  window_.Note(step.bytes, context.clock.MonotonicMs() - began_ms);
  pass_->after = step.after;
  pass_->found |= step.found;
  pass_->got_on |= step.bytes > 0;
  if (step.bytes > 0) progress_.clear_pause();
  progress_.set_left_bytes(progress_.left_bytes() - std::min(progress_.left_bytes(), step.bytes));
  return absl::OkStatus();
}

absl::StatusOr<RoundEnd> MoveColdDataJob::EndPass(JobContext& context) {
  const MovePass pass = *std::exchange(pass_, std::nullopt);
  const int64_t now_ms = context.clock.MonotonicMs();
  next_pass_ms_ = pass.got_on ? 0 : now_ms + kRestFactor * (now_ms - pass.began_ms);
  progress_.set_pause(pass.pause);
  progress_.set_done(!pass.found && !context.cluster->map().bucket().draining());
  OPENEFS_RETURN_IF_ERROR(SaveProgress(context));
  return pass.got_on ? RoundEnd::kMore : RoundEnd::kDone;
}

absl::Status MoveColdDataJob::SaveProgress(JobContext& context) {
  next_save_ms_ = context.clock.MonotonicMs() + kProgressMs;
  metadata::RecordStore records(&context.metadata, context.signal);
  return ChangeBucketRecord<pb::BucketMove>(records, bucket_keys::kMove, [&](pb::BucketMove& move) {
    if (move.membership() > progress_.membership()) return false;
    move = progress_;
    return true;
  });
}

}  // namespace

std::unique_ptr<Job> MakeMoveColdDataJob(HomeOf home_of) {
  return std::make_unique<MoveColdDataJob>(std::move(home_of));
}

}  // namespace openefs::control
