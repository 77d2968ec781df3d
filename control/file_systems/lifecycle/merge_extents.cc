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
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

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
#include "metadata/contract/plan_bytes.h"
#include "metadata/contract/rewrite_commit.h"

namespace openefs::control {
namespace {

// A file waits for a minute anyway before anybody looks at it.
constexpr int64_t kIntervalMs = 10'000;
// A group that had work within kActiveMs is asked this often, and does not wait for its turn.
constexpr int64_t kActiveIntervalMs = 2'000;
constexpr int64_t kActiveMs = 60'000;
constexpr int64_t kMergeListPatienceMs = 5'000;
// Each has up to RewriteWindow::kMostBytes in memory, and more only by a MemoryClaim.
constexpr size_t kGroupsAtOnce = 4;
// Sent with one list. A file whose scan is left out begins anew.
constexpr int kMostScans = 64;
// A list with so many runs is a backlog that other control nodes should share.
constexpr size_t kRunsWorthSharing = 4;
// While a group has other merges too, uploads keep them waiting only for about one window.
constexpr int64_t kShortListingMs = 1'000;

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
    NoteScans(after(), listed);
    was_detour_ = std::exchange(is_detour_, false);
    if (was_detour_) {
      detour_after_ = is_end ? "" : metadata::BehindMergesOf(FileSystemOf(last));
      return true;
    }
    is_detour_ = !is_end && FileSystemOf(last) == FileSystemOf(after_);
    after_ = last;
    return !is_end;
  }

  // Moves on behind a list that continues the last one from `after`, and is not empty.
  void Extend(const std::string& after, const pb::MergesResult& listed) {
    NoteScans(after, listed);
    const std::string& last = listed.merges().rbegin()->key();
    if (was_detour_) {
      detour_after_ = metadata::BehindMergesOf(FileSystemOf(last));
      return;
    }
    is_detour_ = FileSystemOf(last) == FileSystemOf(after_);
    after_ = last;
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

  void NoteScans(const std::string& after, const pb::MergesResult& listed) {
    scans.erase(scans.upper_bound(after), listed.merges().empty()
                                              ? scans.end()
                                              : scans.upper_bound(listed.merges().rbegin()->key()));
    if (listed.has_scan()) scans[listed.scan().key()] = listed.scan();
  }

  std::string after_;
  std::string detour_after_;
  bool is_detour_ = false;
  bool was_detour_ = false;  // the last list
};

struct GroupWork {
  GroupId group = 0;
  Pass merges = {};
  Pass relocations = {};
  bool merges_were_idle = false;     // for a whole pass, and have been since
  bool has_merged_on_disks = false;  // since the last step that used the bucket
  RewriteWindow window = {};
};

// The lists of one step, which follow each other in a queue.
struct MergeStep {
  Pass& pass;
  // Asks for a list that begins behind this key.
  std::function<absl::StatusOr<pb::MergesResult>(const std::string& after)> list;
  std::vector<pb::MergesResult::Merge> items = {};  // of all lists; plans are empty
  std::optional<pb::MergeScan> scan = {};           // of the last list
  bool has_tracks = false;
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
  absl::StatusOr<RoundEnd> WorkOff(JobContext& context, GroupWork& work, MergeStep step,
                                   pb::MergesResult listed);
  absl::Status Prepare(JobContext& context, GroupId group, MergeStep& step,
                       pb::MergesResult* listed);
  std::vector<Rewrite> Take(const pb::ClusterMap& map, MergeStep& step, pb::MergesResult listed);
  std::optional<std::vector<Rewrite>> ListMore(JobContext& context, GroupId group, MergeStep& step);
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
  pb::WorkShare share = work.window.Share(context);
  const auto execute = [&](const pb::Operation& list) -> absl::StatusOr<pb::MergesResult> {
    OPENEFS_ASSIGN_OR_RETURN(
        pb::OperationResult result,
        Execute(context.metadata, work.group, list,
                {.signal = context.signal, .timeout_ms = kMergeListPatienceMs}));
    share.set_max_bytes(RewriteWindow::kLeastBytes);  // of the step's further lists
    return std::move(*result.mutable_merges());
  };
  const auto list_merges = [&](const std::string& after) {
    pb::Operation list;
    pb::ListMerges& merges = *list.mutable_list_merges();
    merges.set_after(after);
    *merges.mutable_share() = share;
    for (auto scan = work.merges.scans.upper_bound(after);
         scan != work.merges.scans.end() && merges.scans_size() < kMostScans; ++scan) {
      *merges.add_scans() = scan->second;
    }
    return execute(list);
  };
  const auto list_relocations = [&](const std::string& after) {
    pb::Operation list;
    list.mutable_list_relocations()->set_after(after);
    *list.mutable_list_relocations()->mutable_share() = share;
    return execute(list);
  };
  OPENEFS_ASSIGN_OR_RETURN(pb::MergesResult listed, list_merges(work.merges.after()));
  const bool has_relocations = listed.has_relocations();
  OPENEFS_ASSIGN_OR_RETURN(const RoundEnd merged,
                           WorkOff(context, work, {work.merges, list_merges}, std::move(listed)));
  work.merges_were_idle |= merged == RoundEnd::kIdle;
  RoundEnd relocated = RoundEnd::kIdle;
  if (has_relocations && MayRelocate(context, work.group)) {
    share = work.window.Share(context);
    OPENEFS_ASSIGN_OR_RETURN(pb::MergesResult blobs, list_relocations(work.relocations.after()));
    OPENEFS_ASSIGN_OR_RETURN(
        relocated, WorkOff(context, work, {work.relocations, list_relocations}, std::move(blobs)));
  }
  // The two passes need not end in the same round.
  if (work.merges.got_on || !work.merges.scans.empty()) work.merges_were_idle = false;
  return work.merges_were_idle && relocated == RoundEnd::kIdle ? RoundEnd::kIdle : RoundEnd::kMore;
}

// Tracks the list's rows, and ends it where a blob does.
absl::Status MergeExtentsJob::Prepare(JobContext& context, GroupId group, MergeStep& step,
                                      pb::MergesResult* listed) {
  for (const pb::TrackExtents& track : listed->track()) {
    step.has_tracks = true;
    const absl::Status tracked = TrackRows(context, group, track);
    // The metadata disks are full, and merges make room. Or this file system alone is damaged.
    if (metadata::RefusalOf(tracked) == pb::FS_NOSPC || IsViolation(tracked)) {
      step.pass.untracked.insert(track.fs_id());
    } else if (!tracked.ok()) {
      return tracked;
    }
  }
  EndAtFilledBlob(context.cluster->map(), listed);
  return absl::OkStatus();
}

std::vector<Rewrite> MergeExtentsJob::Take(const pb::ClusterMap& map, MergeStep& step,
                                           pb::MergesResult listed) {
  std::vector<Rewrite> rewrites = TakeRewrites(map, listed);
  // One file that clients are changing is the work of one node.
  const bool is_one_busy_file = listed.scan().busy() && step.pass.scans.size() == 1;
  if (rewrites.size() >= kRunsWorthSharing && !is_one_busy_file) has_backlog_ = true;
  step.scan = listed.has_scan() ? std::optional(listed.scan()) : std::nullopt;
  for (pb::MergesResult::Merge& item : *listed.mutable_merges()) {
    if (item.has_plan()) *item.mutable_plan() = pb::ReadPlanResult();
    step.items.push_back(item);
  }
  return rewrites;
}

// Unlike a step's first list, it goes on with a large file. The next step meets an error again.
std::optional<std::vector<Rewrite>> MergeExtentsJob::ListMore(JobContext& context, GroupId group,
                                                              MergeStep& step) {
  if (step.items.empty()) return std::nullopt;
  const std::string after =
      step.scan.has_value() ? metadata::BeforeMerge(step.scan->key()) : step.items.back().key();
  absl::StatusOr<pb::MergesResult> listed = step.list(after);
  if (!listed.ok() || listed->merges().empty()) return std::nullopt;
  // A file that has become busy or idle is scanned anew, which would repeat runs that are under
  // way.
  const pb::MergesResult::Merge& first = listed->merges(0);
  if (step.scan.has_value() && first.key() == step.scan->key() && first.has_plan() &&
      first.offset() + metadata::BytesOf(first.plan()) <= step.scan->offset())
    return std::nullopt;
  if (!Prepare(context, group, step, &*listed).ok()) return std::nullopt;
  step.pass.Extend(after, *listed);
  return Take(context.cluster->map(), step, *std::move(listed));
}

absl::StatusOr<RoundEnd> MergeExtentsJob::WorkOff(JobContext& context, GroupWork& work,
                                                  MergeStep step, pb::MergesResult listed) {
  const int64_t began_ms = context.clock.MonotonicMs();
  Pass& pass = step.pass;
  OPENEFS_RETURN_IF_ERROR(Prepare(context, work.group, step, &listed));
  if (!pass.Advance(listed)) return pass.Restart() ? RoundEnd::kMore : RoundEnd::kIdle;
  RewriteOptions options{.list_more = [&] { return ListMore(context, work.group, step); }};
  if (work.has_merged_on_disks) options.listing_ms = kShortListingMs;
  OPENEFS_ASSIGN_OR_RETURN(
      const Rewritten rewritten,
      RewriteRuns(context, work.group, Take(context.cluster->map(), step, std::move(listed)),
                  std::move(options)));
  if (rewritten.bytes > 0) work.has_merged_on_disks = !rewritten.used_bucket;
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
  for (const pb::MergesResult::Merge& item : step.items) {
    if (item.has_plan() && !rewritten.offered.contains(item.key())) stuck.insert(item.key());
    if (stuck.contains(item.key())) {
      pass.scans.erase(item.key());
    } else if (pass.untracked.contains(metadata::FileSystemOfMerge(item.key()).value_or(0))) {
      if (pass.scans.contains(item.key())) pass.scans[item.key()].clear_clean_generation();
    } else if (!item.has_plan()) {
      // A move that has to wait names the same rows in every pass, which is no progress.
      pass.got_on |= item.offset() == UINT64_MAX || (item.offset() != 0 && !step.has_tracks);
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
