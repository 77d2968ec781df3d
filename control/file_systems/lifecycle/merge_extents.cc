// Merging: files that were written in small pieces and are left alone now become blobs, and files
// that the life cycle has given another storage class get there. Both are written anew run by run
// (rewrite_run.h). Blobs that clones or snapshots share have a queue of their own, and are
// relocated for all their users at once (metadata/schema/relocation.h).
//
// Each group is a key of the work queue. Every control node asks every group for its own share.
#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/mutex.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "common/violations.h"
#include "control/core/scheduler/group_turns.h"
#include "control/core/scheduler/queued_job.h"
#include "control/file_systems/lifecycle/jobs.h"
#include "control/file_systems/lifecycle/rewrite_run.h"
#include "control/file_systems/lifecycle/rewrite_share.h"
#include "control/file_systems/lifecycle/wide_blobs.h"
#include "metadata/contract/merge_key.h"
#include "metadata/contract/rewrite_commit.h"

namespace openefs::control {
namespace {

// A file waits for a minute anyway before anybody looks at it.
constexpr int64_t kIntervalMs = 10'000;
// A group that had work within kActiveMs is asked this often, and does not wait for its turn.
constexpr int64_t kActiveIntervalMs = 2'000;
constexpr int64_t kActiveMs = 60'000;
constexpr int64_t kMergeListPatienceMs = 5'000;
// Each has up to RewriteWindow::kMostBytes in memory.
constexpr size_t kGroupsAtOnce = 4;
// Sent with one list. A file whose scan is left out begins anew.
constexpr int kMostScans = 64;
// A list with so many runs is a backlog that other control nodes should share.
constexpr size_t kRunsWorthSharing = 4;

// Whether some of its data changes its class. Inline data is in Standard.
bool IsMove(const pb::MergesResult::Merge& merge) {
  const auto to = static_cast<StorageClass>(merge.storage_class());
  return std::ranges::any_of(merge.plan().pieces(), [to](const auto& piece) {
    if (piece.hole()) return false;
    return to != (piece.has_blob() ? FromProto(piece.blob().id()).storage_class()
                                   : StorageClass::kStandard);
  });
}

// One way through a group's queue, which is ordered by file system. While it stays in one of them,
// every other round is a detour to the first files of the next in turn, so that none waits for
// another's terabytes.
class Pass {
 public:
  // Where the next list begins.
  const std::string& after() const { return is_detour_ ? detour_after_ : after_; }

  // Moves on behind that list. False: the pass is through.
  bool Advance(const pb::MergesResult& listed) {
    const bool is_end = listed.merges().empty();
    const std::string last = is_end ? "" : listed.merges().rbegin()->key();
    scans.erase(scans.upper_bound(after()), is_end ? scans.end() : scans.upper_bound(last));
    if (listed.has_scan()) scans[listed.scan().key()] = listed.scan();
    if (std::exchange(is_detour_, false)) {
      detour_after_ = is_end ? "" : metadata::BehindMergesOf(FileSystemOf(last));
      return true;
    }
    is_detour_ = !is_end && FileSystemOf(last) == FileSystemOf(after_);
    after_ = last;
    return !is_end;
  }

  // At the queue's end. False: another pass would find nothing to do.
  bool Restart() {
    const bool has_more = got_on || !scans.empty();
    got_on = got_on && !scans.empty();  // a scan that has found something is followed by another
    detour_after_.clear();
    untracked.clear();
    return has_more;
  }

  bool got_on = false;  // something was merged, or need not be
  // Some of their rows could not be tracked, so their files stay queued for the next pass.
  std::set<FileSystemId> untracked;
  // By key. A large file gets one list in each pass, and goes on from here in the next.
  std::map<std::string, pb::MergeScan> scans;

 private:
  static FileSystemId FileSystemOf(const std::string& key) {
    return WholeFileSystem(metadata::FileSystemOfMerge(key).value_or(0));
  }

  std::string after_;
  std::string detour_after_;
  bool is_detour_ = false;
};

struct GroupWork {
  GroupId group = 0;
  Pass merges = {};
  Pass relocations = {};
  bool merges_were_idle = false;  // for a whole pass, and have been since
  RewriteWindow window = {};
};

class MergeExtentsJob final : public QueuedJob {
 public:
  MergeExtentsJob(HomeOf home_of, HasLaggingReplica lags)
      : QueuedJob({.max_running = kGroupsAtOnce, .max_running_per_lane = kGroupsAtOnce}),
        home_of_(std::move(home_of)),
        lags_(std::move(lags)) {}

  const char* name() const override { return "merge_extents"; }
  int64_t interval_ms() const override { return kActiveIntervalMs; }
  int64_t idle_interval_ms() const override {
    MutexLock lock(mu_);
    return worked_ms_.empty() ? kIntervalMs : kActiveIntervalMs;
  }
  int64_t longest_pause_ms() const override { return 0; }
  bool is_partitioned() const override { return true; }
  bool NeedsWorkers() const override { return has_backlog_; }

 private:
  bool DividesKeys() const override { return false; }
  absl::Status Discover(JobContext& context) override;
  void Enqueue(GroupId group);

  // These run on the threads of the steps.
  absl::StatusOr<RoundEnd> MergeGroup(JobContext& context, GroupWork& work);
  absl::StatusOr<RoundEnd> WorkOff(JobContext& context, GroupWork& work, pb::MergesResult* listed,
                                   Pass& pass);
  bool MayRelocate(const JobContext& context, GroupId group);
  void EndAtFilledBlob(const pb::ClusterMap& map, pb::MergesResult* listed) const;
  std::vector<Rewrite> TakeRewrites(const pb::ClusterMap& map,
                                    const pb::MergesResult& listed) const;

  const HomeOf home_of_;
  const HasLaggingReplica lags_;

  // The job's thread only.
  GroupTurns turns_;
  int64_t next_turn_ms_ = INT64_MIN;
  int64_t next_poll_ms_ = INT64_MIN;

  std::atomic<bool> has_backlog_ = false;  // since the round began
  mutable Mutex mu_;
  std::map<GroupId, int64_t> worked_ms_ ABSL_GUARDED_BY(mu_);  // of the active groups
  std::set<GroupId> postponed_ ABSL_GUARDED_BY(mu_);  // their relocations wait, as the log says
};

// With nothing queued the runner has waited for the interval. Otherwise rounds follow each other.
absl::Status MergeExtentsJob::Discover(JobContext& context) {
  const int64_t now_ms = context.clock.MonotonicMs();
  const bool has_waited = key_count() == 0;
  has_backlog_ = false;
  std::map<GroupId, int64_t> active;
  {
    MutexLock lock(mu_);
    std::erase_if(worked_ms_, [now_ms](const auto& it) { return now_ms - it.second > kActiveMs; });
    active = worked_ms_;
  }
  if (has_waited || now_ms >= next_poll_ms_) {
    next_poll_ms_ = now_ms + kActiveIntervalMs;
    for (const auto& [group, worked_ms] : active) Enqueue(group);
  }
  if (now_ms < next_turn_ms_ && !(has_waited && active.empty())) return absl::OkStatus();
  next_turn_ms_ = now_ms + kIntervalMs;
  const auto enqueue = [this](GroupId group) {
    Enqueue(group);
    return RoundEnd::kIdle;
  };
  return turns_.Run(context, enqueue).status();
}

void MergeExtentsJob::Enqueue(GroupId group) {
  const std::string key = absl::StrCat("group ", group);
  if (Contains(key)) return;
  Add(key, [this, work = GroupWork{group}](JobContext& context) mutable -> absl::StatusOr<Requeue> {
    const absl::StatusOr<RoundEnd> end = MergeGroup(context, work);
    if (end.ok()) return *end == RoundEnd::kMore ? Requeue::Now() : Requeue::Never();
    // Other checks report a group that is away. One that had no work waits for its next turn.
    const bool is_new = !work.merges.got_on && work.merges.scans.empty();
    if (absl::IsUnavailable(end.status()) && is_new) return Requeue::Never();
    if (std::ranges::count(NamespaceGroups(*context.cluster), work.group) == 0)
      return Requeue::Never();
    return end.status();
  });
}

absl::StatusOr<RoundEnd> MergeExtentsJob::MergeGroup(JobContext& context, GroupWork& work) {
  const auto execute = [&](const pb::Operation& list) {
    return Execute(context.metadata, work.group, list,
                   {.signal = context.signal, .timeout_ms = kMergeListPatienceMs});
  };
  pb::Operation list;
  pb::ListMerges& merges = *list.mutable_list_merges();
  merges.set_after(work.merges.after());
  *merges.mutable_share() = work.window.Share(context);
  for (auto scan = work.merges.scans.upper_bound(merges.after());
       scan != work.merges.scans.end() && merges.scans_size() < kMostScans; ++scan) {
    *merges.add_scans() = scan->second;
  }
  OPENEFS_ASSIGN_OR_RETURN(pb::OperationResult listed, execute(list));
  OPENEFS_ASSIGN_OR_RETURN(const RoundEnd merged,
                           WorkOff(context, work, listed.mutable_merges(), work.merges));
  work.merges_were_idle |= merged == RoundEnd::kIdle;
  RoundEnd relocated = RoundEnd::kIdle;
  if (listed.merges().has_relocations() && MayRelocate(context, work.group)) {
    list.mutable_list_relocations()->set_after(work.relocations.after());
    *list.mutable_list_relocations()->mutable_share() = work.window.Share(context);
    OPENEFS_ASSIGN_OR_RETURN(listed, execute(list));
    OPENEFS_ASSIGN_OR_RETURN(relocated,
                             WorkOff(context, work, listed.mutable_merges(), work.relocations));
  }
  // The two passes need not end in the same round.
  if (work.merges.got_on || !work.merges.scans.empty()) work.merges_were_idle = false;
  return work.merges_were_idle && relocated == RoundEnd::kIdle ? RoundEnd::kIdle : RoundEnd::kMore;
}

absl::StatusOr<RoundEnd> MergeExtentsJob::WorkOff(JobContext& context, GroupWork& work,
                                                  pb::MergesResult* listed, Pass& pass) {
  const int64_t began_ms = context.clock.MonotonicMs();
  for (const pb::TrackExtents& track : listed->track()) {
    const absl::Status tracked = TrackRows(context, work.group, track);
    // The metadata disks are full, and merges make room. Or this file system alone is damaged.
    if (metadata::RefusalOf(tracked) == pb::FS_NOSPC || IsViolation(tracked)) {
      pass.untracked.insert(track.fs_id());
    } else if (!tracked.ok()) {
      return tracked;
    }
  }
  EndAtFilledBlob(context.cluster->map(), listed);
  if (!pass.Advance(*listed)) return pass.Restart() ? RoundEnd::kMore : RoundEnd::kIdle;
  std::vector<Rewrite> rewrites = TakeRewrites(context.cluster->map(), *listed);
  // One file that clients are changing is the work of one node.
  const bool is_one_busy_file = listed->scan().busy() && pass.scans.size() == 1;
  if (rewrites.size() >= kRunsWorthSharing && !is_one_busy_file) has_backlog_ = true;
  OPENEFS_ASSIGN_OR_RETURN(const Rewritten rewritten,
                           RewriteRuns(context, work.group, std::move(rewrites), {}));
  const int64_t now_ms = context.clock.MonotonicMs();
  work.window.Note(rewritten.bytes, now_ms - began_ms);
  if (rewritten.bytes > 0) {
    pass.got_on = true;
    MutexLock lock(mu_);
    worked_ms_[work.group] = now_ms;
  }

  // A file that gets nowhere begins anew later. Its pass must not end, or pay off its backlog.
  std::set<std::string> stuck;
  std::vector<pb::Operation> ends;
  for (const pb::MergesResult::Merge& item : listed->merges()) {
    if (item.has_plan() && !rewritten.offered.contains(item.key())) stuck.insert(item.key());
    if (stuck.contains(item.key())) {
      pass.scans.erase(item.key());
    } else if (pass.untracked.contains(metadata::FileSystemOfMerge(item.key()).value_or(0))) {
      if (pass.scans.contains(item.key())) pass.scans[item.key()].clear_clean_generation();
    } else if (!item.has_plan()) {
      // A move that has to wait names the same rows in every pass, which is no progress.
      pass.got_on |= item.offset() == UINT64_MAX || (item.offset() != 0 && listed->track().empty());
      if (item.offset() == UINT64_MAX)
        ends.push_back(metadata::CommitOfRewrite(item, nullptr, /*old_data=*/false));
    }
  }
  OPENEFS_RETURN_IF_ERROR(
      ExecuteAll(context.signal, context.metadata, work.group, std::move(ends)));
  return RoundEnd::kMore;
}

// A lagging replica still refers to the old blob, which is collected a minute after its relocation.
// A recovery from that replica would lose files that nobody has changed, such as the rest of a
// pack. So relocations wait for it, unless the disks need the space.
bool MergeExtentsJob::MayRelocate(const JobContext& context, GroupId group) {
  const bool waits = lags_ != nullptr && !NeedsSpace(*context.cluster) && lags_(context, group);
  MutexLock lock(mu_);
  if (!waits) {
    postponed_.erase(group);
  } else if (postponed_.insert(group).second) {
    Log(LogLevel::kInfo, "control.relocation.waits_for_replica", {{"group", group}});
  }
  return !waits;
}

// Shortens the list as if the group had ended it there.
void MergeExtentsJob::EndAtFilledBlob(const pb::ClusterMap& map, pb::MergesResult* listed) const {
  if (!listed->has_scan()) return;
  const auto home = home_of_(metadata::FileSystemOfMerge(listed->scan().key()).value_or(0));
  if (!home.ok()) return;
  auto& merges = *listed->mutable_merges();
  const int kept = RunsOfFilledBlobs(map, home->zone, *listed, merges.size());
  if (kept == merges.size()) return;
  if (merges[kept - 1].key() == merges[kept].key()) {
    listed->mutable_scan()->set_offset(merges[kept].offset());
  } else {
    listed->clear_scan();
  }
  merges.DeleteSubrange(kept, merges.size() - kept);
}

// The runs that can be written now. Files whose key cannot be had wait, and front-ends say so
// (server.data_waits_for_key).
std::vector<Rewrite> MergeExtentsJob::TakeRewrites(const pb::ClusterMap& map,
                                                   const pb::MergesResult& listed) const {
  std::vector<Rewrite> rewrites;
  std::map<FileSystemId, absl::StatusOr<metadata::DataHome>> homes;
  std::map<Pool, bool> takes_moves;
  for (const pb::MergesResult::Merge& merge : listed.merges()) {
    const auto file_system = metadata::FileSystemOfMerge(merge.key());
    if (merge.plan().pieces().empty() || !file_system.ok()) continue;
    const auto [home, is_new] = homes.try_emplace(*file_system);
    if (is_new) home->second = home_of_(*file_system);
    if (!home->second.ok()) continue;
    if (IsMove(merge)) {
      const Pool pool{static_cast<StorageClass>(merge.storage_class()), home->second->zone};
      if (!takes_moves.contains(pool)) takes_moves[pool] = TakesMoves(map, pool);
      if (!takes_moves[pool]) continue;
    }
    // Small extents fill the metadata's disks, so merging has the share of a file system.
    rewrites.push_back({merge, *home->second, IsMove(merge) ? kMoveRequester : Requester()});
  }
  return rewrites;
}

}  // namespace

std::unique_ptr<Job> MakeMergeExtentsJob(HomeOf home_of, HasLaggingReplica lags) {
  return std::make_unique<MergeExtentsJob>(std::move(home_of), std::move(lags));
}

}  // namespace openefs::control
