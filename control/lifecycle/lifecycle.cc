// Life cycle: brings each file system's policy to its group, and has the files that are due put
// into the merge queue, from which merge_extents moves them. The group's index is all the progress
// there is, so any process goes on where another one stopped.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include "common/limits.h"
#include "common/log.h"
#include "common/shards.h"
#include "control/lifecycle/jobs.h"
#include "control/lifecycle/rewrite_run.h"
#include "control/provisioning/bootstrap.h"
#include "control/records/follow_records.h"
#include "control/records/test_scale.h"
#include "control/scheduler/job.h"
#include "control/scheduler/job_failures.h"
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
// A group that is away holds up the others for so long at each look at the records.
constexpr int64_t kListPatienceMs = 3'000;
// File systems in a round, each with one list and one entry.
constexpr size_t kStepsInRound = 64;

// Of a file system that has a policy, or has had one.
struct Policy {
  FileSystemId fs = 0;
  pb::LifecyclePolicy policy;
  std::string zone;
  int64_t due_ms = 0;  // monotonic: its next pass
};

// A file system with which its pass is not through.
struct Open : Policy {
  std::string after;     // in its index
  bool indexed = false;  // all that was there; files that are made meanwhile wait for the next pass
};

class LifecycleJob final : public Job {
 public:
  const char* name() const override { return "lifecycle"; }
  int64_t interval_ms() const override { return kBusyIntervalMs; }
  int64_t idle_interval_ms() const override { return ScaledWaitMs(kIntervalMs); }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  absl::Status Follow(JobContext& context);
  void Note(const metadata::Record& record);
  void OpenDue(const JobContext& context);
  absl::StatusOr<RoundEnd> Step(JobContext& context, FileSystemId fs, Open* open);
  void MakePools(JobContext& context, const Open& open);
  void PutOff(const JobContext& context, GroupId group);
  void TellFailure(FileSystemId fs, const absl::Status& why) const;

  std::map<std::string, Policy> policies_;  // by the key of the record
  uint64_t revision_ = UINT64_MAX;
  std::map<FileSystemId, Open> open_;
  FileSystemId last_ = 0;  // that had its step
  size_t waiting_ = 0;     // steps since the last one that got on, which found files still moving
  int64_t read_ms_ = 0;
  std::set<Pool> tried_;  // since then
};

// Also in the middle of a long pass, so that other file systems and changed policies need not wait.
absl::Status LifecycleJob::Follow(JobContext& context) {
  read_ms_ = context.clock.MonotonicMs();
  tried_.clear();
  metadata::RecordStore records(&context.metadata, context.signal);
  const absl::Status followed = FollowRecords(
      records, efs_keys::AllFileSystems(), &revision_, [this] { policies_.clear(); },
      [this](const metadata::Record& record) { Note(record); });
  if (followed.ok()) OpenDue(context);
  return followed;
}

void LifecycleJob::Note(const metadata::Record& record) {
  pb::EfsFileSystem fs;
  if (!fs.ParseFromString(record.value)) {
    return Log(LogLevel::kError, "control.lifecycle.damaged_record", {{"key", record.key}});
  }
  if (fs.lifecycle().version() == 0 || fs.state() == pb::EFS_DELETING) {
    if (const auto gone = policies_.extract(record.key)) {
      const FileSystemId first = gone.mapped().fs;
      open_.erase(open_.lower_bound(first), open_.upper_bound(first + ShardCount(first) - 1));
    }
    return;
  }
  Policy& known = policies_[record.key];
  const bool same = known.policy.version() == fs.lifecycle().version();
  known = {fs.fs_id(), fs.lifecycle(), fs.zone(), same ? known.due_ms : 0};
}

// A file system waits until the cluster state has it.
void LifecycleJob::OpenDue(const JobContext& context) {
  if (policies_.empty()) return;
  std::set<FileSystemId> known;
  for (const pb::FileSystem& each : context.cluster->file_systems()) known.insert(each.fs_id());
  int64_t shards = 0;
  for (const auto& [key, policy] : policies_) shards += ShardCount(policy.fs);
  for (auto& [key, policy] : policies_) {
    if (policy.due_ms > read_ms_ || !known.contains(policy.fs)) continue;
    policy.due_ms = read_ms_ + shards * kIntervalOfEachMs;
    for (uint32_t shard = 0; shard < ShardCount(policy.fs); ++shard) {
      Open& open = open_[ShardId(policy.fs, shard)];
      open = {policy, open.after};
    }
  }
}

// Without its pool a class takes no data: the files stay where they are.
void LifecycleJob::MakePools(JobContext& context, const Open& open) {
  for (const auto& [storage_class, days] :
       {std::pair(StorageClass::kInfrequentAccess, open.policy.ia_after_days()),
        std::pair(StorageClass::kArchive, open.policy.archive_after_days())}) {
    const Pool pool{storage_class, open.zone};
    if (days == 0 || !tried_.insert(pool).second) continue;
    const absl::Status made =
        DefinePlacementGroups(context.metadata, *context.cluster, pool, context.signal);
    if (made.ok() || absl::IsCancelled(made)) continue;
    Log(LogLevel::kWarning, "control.lifecycle.no_pool",
        {{"pool", pool.Name()}, {"error", made.ToString()}});
  }
}

// A pool that does not exist, and that the policy has no `days` for, does not count: no file can be
// waiting for it.
bool IsClosed(const pb::ClusterMap& map, const Pool& pool, uint32_t days) {
  const auto is_of_pool = [&](const pb::PlacementGroup& group) { return Pool::Of(group) == pool; };
  return !TakesRewrites(map, pool) &&
         (days != 0 || std::ranges::any_of(map.placement_groups(), is_of_pool));
}

// kIdle: the pass is through with the file system. kDone: it waits for the files that move.
absl::StatusOr<RoundEnd> LifecycleJob::Step(JobContext& context, FileSystemId fs, Open* open) {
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
  const auto listed =
      ExecuteWithin(kListPatienceMs, context.metadata, group, std::move(list), context.signal);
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
  const auto applied = Execute(context.signal, context.metadata, group, std::move(apply));
  if (!applied.ok()) return applied.status();
  context.items.Add(static_cast<uint64_t>(due.inodes_size()));
  return end;
}

// The file systems of a group that is away are due again at the next look at the records. That is
// no error of the round, after which the runner's pause would hold up the other groups too.
void LifecycleJob::PutOff(const JobContext& context, GroupId group) {
  Log(LogLevel::kWarning, "control.lifecycle.group_away", {{"group", group}});
  for (auto& [key, policy] : policies_) {
    for (uint32_t shard = 0; shard < ShardCount(policy.fs); ++shard) {
      const FileSystemId fs = ShardId(policy.fs, shard);
      if (context.metadata.GroupOf(fs) == group && open_.erase(fs) > 0) policy.due_ms = 0;
    }
  }
}

// For the same reason the failure of one file system only counts as that of a round, for the alert.
void LifecycleJob::TellFailure(FileSystemId fs, const absl::Status& why) const {
  Log(LogLevel::kWarning, "control.lifecycle.failed", {{"fs", fs}, {"error", why.ToString()}});
  FailuresOf(*this).Add();
}

absl::StatusOr<RoundEnd> LifecycleJob::RunRound(JobContext& context) {
  if (open_.empty() || context.clock.MonotonicMs() - read_ms_ >= ScaledWaitMs(kIntervalMs)) {
    const absl::Status followed = Follow(context);
    if (absl::IsFailedPrecondition(followed)) return RoundEnd::kIdle;  // rules without records
    if (!followed.ok()) return followed;
  }
  for (size_t steps = std::min(open_.size(), kStepsInRound); steps > 0 && !open_.empty(); --steps) {
    auto next = open_.upper_bound(last_);
    if (next == open_.end()) next = open_.begin();
    last_ = next->first;
    const absl::StatusOr<RoundEnd> end = Step(context, last_, &next->second);
    if (absl::IsUnavailable(end.status())) {
      PutOff(context, context.metadata.GroupOf(last_));
      continue;
    }
    if (end.value_or(RoundEnd::kIdle) == RoundEnd::kIdle) open_.erase(next);
    if (!end.ok()) TellFailure(last_, end.status());
    if (end.ok() && *end == RoundEnd::kDone) ++waiting_;
    if (end.ok() && *end == RoundEnd::kMore) waiting_ = 0;
  }
  if (waiting_ < open_.size()) return RoundEnd::kMore;
  waiting_ = 0;
  return open_.empty() ? RoundEnd::kIdle : RoundEnd::kDone;
}

}  // namespace

std::unique_ptr<Job> MakeLifecycleJob() { return std::make_unique<LifecycleJob>(); }

}  // namespace openefs::control
