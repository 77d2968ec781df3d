// Life cycle: brings each file system's policy to its group, and has the files that are due put
// into the merge queue, from which merge_extents moves them. The group's index is all the progress
// there is, so any process goes on where another one stopped.
#include <algorithm>
#include <atomic>
#include <map>
#include <string>
#include "absl/strings/str_cat.h"
#include "common/cold_bucket.h"
#include "common/limits.h"
#include "common/log.h"
#include "common/mutex.h"
#include "common/shards.h"
#include "control/cluster/repair/define_groups.h"
#include "control/core/records/follow_records.h"
#include "control/core/records/test_scale.h"
#include "control/core/scheduler/queued_job.h"
#include "control/file_systems/lifecycle/jobs.h"
#include "control/file_systems/lifecycle/rewrite_run.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// Policies count in days, but people look whether theirs has begun to work.
constexpr int64_t kIntervalMs = 10'000;
// Where many shards have a policy, passes are rarer: ten thousand make one in a quarter of an hour.
constexpr int64_t kIntervalOfEachMs = 90;
// While files wait until fewer are moving.
constexpr int64_t kBusyIntervalMs = 1'000;
constexpr int64_t kListPatienceMs = 3'000;

// The pass over one shard of a file system that has a policy, or has had one.
struct Open {
  FileSystemId fs = 0;
  pb::LifecyclePolicy policy;
  std::string zone;
  std::string after = {};  // in its index
  bool indexed = false;  // all that was there; files that are made meanwhile wait for the next pass
};

class LifecycleJob final : public QueuedJob {
 public:
  LifecycleJob() : QueuedJob({.max_running_per_lane = 1}) {}

  const char* name() const override { return "lifecycle"; }
  int64_t interval_ms() const override { return kBusyIntervalMs; }
  int64_t idle_interval_ms() const override { return ScaledWaitMs(kIntervalMs); }

 private:
  struct Known {
    FileSystemId fs;
    uint64_t version;
  };

  absl::Status Discover(JobContext& context) override;
  void Note(JobContext& context, const metadata::Record& record);
  absl::StatusOr<Requeue> Visit(JobContext& context, FileSystemId shard, Open* open);
  absl::StatusOr<RoundEnd> Advance(JobContext& context, FileSystemId fs, Open* open);
  void MakePools(JobContext& context, const Open& open);

  std::map<std::string, Known> policies_;  // by the key of the record
  uint64_t revision_ = UINT64_MAX;
  std::atomic<int64_t> shards_ = 0;

  Mutex mu_;
  std::map<Pool, int64_t> next_attempt_ms_ ABSL_GUARDED_BY(mu_);
};

absl::Status LifecycleJob::Discover(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  const auto forget_all = [this] {
    policies_.clear();
    RemoveAll();
  };
  const absl::Status followed =
      FollowRecords(records, efs_keys::AllFileSystems(), &revision_, forget_all,
                    [&](const metadata::Record& record) { Note(context, record); });
  shards_ = static_cast<int64_t>(key_count());
  return followed;
}

void LifecycleJob::Note(JobContext& context, const metadata::Record& record) {
  pb::EfsFileSystem fs;
  if (!fs.ParseFromString(record.value)) {
    return Log(LogLevel::kError, "control.lifecycle.damaged_record", {{"key", record.key}});
  }
  const bool is_idle = fs.state() == pb::EFS_DELETING || fs.fs_id() == 0 || fs.restoring();
  const uint64_t version = is_idle ? 0 : fs.lifecycle().version();
  if (const auto known = policies_.find(record.key); known != policies_.end()) {
    if (known->second.version == version && known->second.fs == fs.fs_id()) return;
    for (uint32_t shard = 0; shard < ShardCount(known->second.fs); ++shard)
      Remove(absl::StrCat(record.key, "/", shard));
    policies_.erase(known);
  }
  if (version == 0) return;
  policies_[record.key] = {fs.fs_id(), version};
  for (uint32_t shard = 0; shard < ShardCount(fs.fs_id()); ++shard) {
    const FileSystemId id = ShardId(fs.fs_id(), shard);
    auto step = [this, id, open = Open{fs.fs_id(), fs.lifecycle(), fs.zone()}](
                    JobContext& own) mutable { return Visit(own, id, &open); };
    Add(absl::StrCat(record.key, "/", shard), step, absl::StrCat(context.metadata.GroupOf(id)));
  }
}

// Without its pool or a bucket, a class takes no data: the files stay where they are.
void LifecycleJob::MakePools(JobContext& context, const Open& open) {
  MutexLock lock(mu_);
  const int64_t now_ms = context.clock.MonotonicMs();
  for (const auto& [storage_class, days] :
       {std::pair(StorageClass::kInfrequentAccess, open.policy.ia_after_days()),
        std::pair(StorageClass::kArchive, open.policy.archive_after_days())}) {
    const Pool pool{storage_class, open.zone};
    if (days == 0 || now_ms < next_attempt_ms_[pool]) continue;
    next_attempt_ms_[pool] = now_ms + idle_interval_ms();
    const absl::Status made =
        DefinePlacementGroups(context.metadata, *context.cluster, pool, context.signal);
    if (made.ok() || absl::IsCancelled(made) || UsesBucket(context.cluster->map())) continue;
    Log(LogLevel::kWarning, "control.lifecycle.no_pool",
        {{"pool", pool.Name()}, {"error", made.ToString()}});
  }
}

// A pool that does not exist, and that the policy has no `days` for, does not count: no file can be
// waiting for it.
bool IsClosed(const pb::ClusterMap& map, const Pool& pool, uint32_t days) {
  const auto is_of_pool = [&](const pb::PlacementGroup& group) { return Pool::Of(group) == pool; };
  return !TakesMoves(map, pool) &&
         (days != 0 || std::ranges::any_of(map.placement_groups(), is_of_pool));
}

// kIdle: the pass is through with the file system. kDone: it waits for the files that move.
absl::StatusOr<RoundEnd> LifecycleJob::Advance(JobContext& context, FileSystemId fs, Open* open) {
  const pb::ClusterMap& map = context.cluster->map();
  const GroupId group = context.metadata.GroupOf(fs);
  pb::ClosedClasses closed;
  closed.set_ia(
      IsClosed(map, {StorageClass::kInfrequentAccess, open->zone}, open->policy.ia_after_days()));
  closed.set_archive(
      IsClosed(map, {StorageClass::kArchive, open->zone}, open->policy.archive_after_days()));
  pb::Operation list;
  *list.mutable_list_due_files()->mutable_closed() = closed;
  list.mutable_list_due_files()->set_fs_id(fs);
  list.mutable_list_due_files()->set_after(open->after);
  const auto listed = Execute(context.metadata, group, std::move(list),
                              {.signal = context.signal, .timeout_ms = kListPatienceMs});
  if (!listed.ok()) return listed.status();
  MakePools(context, *open);
  const pb::DueFilesResult& due = listed->due_files();
  const bool indexes = !open->indexed && due.unindexed() > 0;
  const bool is_behind = due.policy_version() < open->policy.version() || indexes;
  open->indexed |= indexes && due.unindexed() <= kMaxLifecycleFiles;
  open->after = due.after();
  const RoundEnd end = is_behind || !due.after().empty() ? RoundEnd::kMore : RoundEnd::kIdle;
  if (!is_behind && due.inodes().empty()) return due.busy() ? RoundEnd::kDone : end;

  pb::Operation apply;
  *apply.mutable_apply_lifecycle()->mutable_closed() = closed;
  apply.mutable_apply_lifecycle()->set_fs_id(fs);
  *apply.mutable_apply_lifecycle()->mutable_policy() = open->policy;
  *apply.mutable_apply_lifecycle()->mutable_inodes() = due.inodes();
  const auto applied =
      Execute(context.metadata, group, std::move(apply), {.signal = context.signal});
  if (!applied.ok()) return applied.status();
  context.items.Add(static_cast<uint64_t>(due.inodes_size()));
  return end;
}

absl::StatusOr<Requeue> LifecycleJob::Visit(JobContext& context, FileSystemId shard, Open* open) {
  // A file system waits until the cluster state has it.
  if (std::ranges::count(context.cluster->file_systems(), open->fs, &pb::FileSystem::fs_id) == 0)
    return Requeue::After(idle_interval_ms());
  const absl::StatusOr<RoundEnd> end = Advance(context, shard, open);
  // Other checks report a group that is away.
  if (absl::IsUnavailable(end.status())) return Requeue::After(idle_interval_ms());
  if (!end.ok()) return end.status();
  if (*end == RoundEnd::kMore) return Requeue::Now();
  if (*end == RoundEnd::kDone) return Requeue::After(kBusyIntervalMs);
  open->indexed = false;
  return Requeue::After(std::max(idle_interval_ms(), shards_ * kIntervalOfEachMs));
}

}  // namespace

std::unique_ptr<Job> MakeLifecycleJob() { return std::make_unique<LifecycleJob>(); }

}  // namespace openefs::control
