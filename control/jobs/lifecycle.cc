// Life cycle: brings each file system's policy to its group, and has the files that are due put
// into the merge queue, from which merge_extents moves them. The group's index is all the progress
// there is, so any process goes on where another one stopped.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include "common/log.h"
#include "control/bootstrap.h"
#include "control/jobs/job.h"
#include "control/jobs/rewrite_run.h"
#include "metadata/client/each_record.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// Policies count in days, but people look whether theirs has begun to work.
constexpr int64_t kIntervalMs = 10'000;
// Where there are many policies, passes are rarer: ten thousand make one in a quarter of an hour.
constexpr int64_t kIntervalOfEachMs = 90;
// While files wait until fewer are moving.
constexpr int64_t kBusyIntervalMs = 1'000;
// File systems in a round, each with one list and one entry.
constexpr size_t kStepsInRound = 64;

// A file system that has a policy, or has had one, and with which this pass is not through.
struct Open {
  GroupId group = 0;
  pb::LifecyclePolicy policy;
  std::string zone;
  std::string after;  // in its index
};

class LifecycleJob final : public Job {
 public:
  const char* name() const override { return "lifecycle"; }
  int64_t interval_ms() const override { return kBusyIntervalMs; }
  int64_t idle_interval_ms() const override { return pass_ms_; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  absl::Status ReadPolicies(JobContext& context);
  absl::StatusOr<RoundEnd> Step(JobContext& context, FileSystemId fs, Open* open);
  void MakePools(JobContext& context, const Open& open);

  std::map<FileSystemId, Open> open_;
  FileSystemId last_ = 0;  // that had its step
  int64_t read_ms_ = 0;
  int64_t pass_ms_ = kIntervalMs;
  std::set<Pool> tried_;  // since then
};

// Also in the middle of a long pass, so that other file systems and changed policies need not wait.
absl::Status LifecycleJob::ReadPolicies(JobContext& context) {
  read_ms_ = context.clock.MonotonicMs();
  tried_.clear();
  std::map<FileSystemId, GroupId> groups;
  for (const pb::FileSystem& each : context.cluster->file_systems())
    groups[each.fs_id()] = each.groups(0);
  metadata::RecordStore records(&context.metadata, context.signal);
  return metadata::ForEachRecord(records, efs_keys::AllFileSystems(), [&](const auto& record) {
    pb::EfsFileSystem fs;
    if (!fs.ParseFromString(record.value)) return absl::DataLossError(record.key);
    if (fs.lifecycle().version() == 0 || fs.state() == pb::EFS_DELETING ||
        !groups.contains(fs.fs_id())) {
      open_.erase(fs.fs_id());
    } else {
      Open& open = open_[fs.fs_id()];
      open = {groups[fs.fs_id()], fs.lifecycle(), fs.zone(), open.after};
    }
    return absl::OkStatus();
  });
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

// kIdle: the pass is through with the file system. kDone: it waits for the files that move.
absl::StatusOr<RoundEnd> LifecycleJob::Step(JobContext& context, FileSystemId fs, Open* open) {
  const pb::ClusterMap& map = context.cluster->map();
  pb::ClosedClasses closed;
  closed.set_ia(!TakesRewrites(map, {StorageClass::kInfrequentAccess, open->zone}));
  closed.set_archive(!TakesRewrites(map, {StorageClass::kArchive, open->zone}));
  pb::Operation list;
  *list.mutable_list_due_files()->mutable_closed() = closed;
  list.mutable_list_due_files()->set_fs_id(fs);
  list.mutable_list_due_files()->set_after(open->after);
  const auto listed = Execute(context.signal, context.metadata, open->group, std::move(list));
  if (!listed.ok()) return listed.status();
  MakePools(context, *open);
  const pb::DueFilesResult& due = listed->due_files();
  const bool is_behind = due.policy_version() < open->policy.version() || due.unindexed();
  open->after = due.after();
  if (!is_behind && due.inodes().empty()) return due.busy() ? RoundEnd::kDone : RoundEnd::kIdle;

  pb::Operation apply;
  *apply.mutable_apply_lifecycle()->mutable_closed() = closed;
  apply.mutable_apply_lifecycle()->set_fs_id(fs);
  *apply.mutable_apply_lifecycle()->mutable_policy() = open->policy;
  *apply.mutable_apply_lifecycle()->mutable_inodes() = due.inodes();
  const auto applied = Execute(context.signal, context.metadata, open->group, std::move(apply));
  if (!applied.ok()) return applied.status();
  context.items.Add(static_cast<uint64_t>(due.inodes_size()));
  return is_behind || !due.after().empty() ? RoundEnd::kMore : RoundEnd::kIdle;
}

absl::StatusOr<RoundEnd> LifecycleJob::RunRound(JobContext& context) {
  if (open_.empty() || context.clock.MonotonicMs() - read_ms_ >= pass_ms_) {
    const absl::Status read = ReadPolicies(context);
    if (absl::IsFailedPrecondition(read)) return RoundEnd::kIdle;  // rules without records
    if (!read.ok()) return read;
    pass_ms_ = std::max(kIntervalMs, std::ssize(open_) * kIntervalOfEachMs);
  }
  bool more = open_.size() > kStepsInRound;
  for (size_t steps = std::min(open_.size(), kStepsInRound); steps > 0; --steps) {
    auto next = open_.upper_bound(last_);
    if (next == open_.end()) next = open_.begin();
    last_ = next->first;
    const GroupId group = next->second.group;
    const absl::StatusOr<RoundEnd> end = Step(context, last_, &next->second);
    if (end.value_or(RoundEnd::kIdle) == RoundEnd::kIdle) open_.erase(next);
    if (absl::IsUnavailable(end.status())) {
      std::erase_if(open_, [group](const auto& each) { return each.second.group == group; });
    }
    if (!end.ok()) return end;
    more |= *end == RoundEnd::kMore;
  }
  if (open_.empty()) return RoundEnd::kIdle;
  return more ? RoundEnd::kMore : RoundEnd::kDone;
}

}  // namespace

std::unique_ptr<Job> MakeLifecycleJob() { return std::make_unique<LifecycleJob>(); }

}  // namespace openefs::control
