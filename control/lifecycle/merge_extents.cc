// Merging: files that were written in small pieces and are left alone now become blobs, and files
// that the life cycle has given another storage class get there. Both are written anew run by run
// (rewrite_run.h). Blobs that clones or snapshots share have a queue of their own, and are
// relocated for all their users at once (metadata/schema/relocation.h).
#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "control/lifecycle/jobs.h"
#include "control/lifecycle/rewrite_run.h"
#include "control/scheduler/group_turns.h"
#include "control/scheduler/job.h"
#include "metadata/contract/merge_key.h"
#include "metadata/contract/rewrite_commit.h"

namespace openefs::control {
namespace {

// A file waits for a minute anyway before anybody looks at it.
constexpr int64_t kIntervalMs = 10'000;
// Runs in a round, together some 4 MiB at most; what waits has its next round soon.
constexpr uint32_t kMaxMerges = 64;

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
    if (std::exchange(is_detour_, false)) {
      detour_after_ = is_end ? "" : metadata::BehindMergesOf(FileSystemOf(last));
      return true;
    }
    is_detour_ = !is_end && FileSystemOf(last) == FileSystemOf(after_);
    after_ = last;
    return !is_end;
  }

  bool got_on = false;  // something was merged, or need not be
  // Some of their rows could not be tracked, so their files stay queued for the next pass.
  std::set<FileSystemId> untracked;

 private:
  static FileSystemId FileSystemOf(const std::string& key) {
    return WholeFileSystem(metadata::FileSystemOfMerge(key).value_or(0));
  }

  std::string after_;
  std::string detour_after_;
  bool is_detour_ = false;
};

class MergeExtentsJob final : public Job {
 public:
  explicit MergeExtentsJob(HomeOf home_of) : home_of_(std::move(home_of)) {}
  const char* name() const override { return "merge_extents"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  absl::StatusOr<RoundEnd> MergeGroup(JobContext& context, GroupId group);
  absl::StatusOr<RoundEnd> WorkOff(JobContext& context, GroupId group, pb::MergesResult* listed,
                                   Pass& pass);
  std::vector<Rewrite> TakeRewrites(const pb::ClusterMap& map, pb::MergesResult* listed) const;

  const HomeOf home_of_;
  struct Passes {
    Pass merges;
    Pass relocations;
    bool merges_were_idle = false;  // for a whole pass, and have been since
  };
  std::map<GroupId, Passes> passes_;
  GroupTurns turns_;
};

absl::StatusOr<RoundEnd> MergeExtentsJob::RunRound(JobContext& context) {
  return turns_.Run(context, [&](GroupId group) { return MergeGroup(context, group); });
}

absl::StatusOr<RoundEnd> MergeExtentsJob::MergeGroup(JobContext& context, GroupId group) {
  Passes& passes = passes_[group];
  pb::Operation list;
  list.mutable_list_merges()->set_limit(kMaxMerges);
  list.mutable_list_merges()->set_after(passes.merges.after());
  OPENEFS_ASSIGN_OR_RETURN(pb::OperationResult listed,
                           Execute(context.signal, context.metadata, group, list));
  OPENEFS_ASSIGN_OR_RETURN(const RoundEnd merged,
                           WorkOff(context, group, listed.mutable_merges(), passes.merges));
  passes.merges_were_idle |= merged == RoundEnd::kIdle;
  RoundEnd relocated = RoundEnd::kIdle;
  if (listed.merges().has_relocations()) {
    list.mutable_list_relocations()->set_after(passes.relocations.after());
    OPENEFS_ASSIGN_OR_RETURN(listed, Execute(context.signal, context.metadata, group, list));
    OPENEFS_ASSIGN_OR_RETURN(relocated,
                             WorkOff(context, group, listed.mutable_merges(), passes.relocations));
  }
  // The two passes need not end in the same round.
  if (passes.merges.got_on) passes.merges_were_idle = false;
  if (!passes.merges_were_idle || relocated != RoundEnd::kIdle) return RoundEnd::kMore;
  passes_.erase(group);
  return RoundEnd::kIdle;
}

absl::StatusOr<RoundEnd> MergeExtentsJob::WorkOff(JobContext& context, GroupId group,
                                                  pb::MergesResult* listed, Pass& pass) {
  for (const pb::TrackExtents& track : listed->track()) {
    const absl::Status tracked = TrackRows(context, group, track);
    if (absl::IsFailedPrecondition(tracked)) {
      pass.untracked.insert(track.fs_id());  // the metadata disks are full, and merges make room
    } else if (!tracked.ok()) {
      return tracked;
    }
  }
  std::vector<Rewrite> rewrites = TakeRewrites(context.cluster->map(), listed);
  if (!pass.Advance(*listed)) {
    // The queue's end. Files may have more runs than the one that each pass takes.
    return std::exchange(pass, {}).got_on ? RoundEnd::kMore : RoundEnd::kIdle;
  }
  // In a file without a plan and without its end the next list goes on.
  std::vector<pb::Operation> ends;
  for (const pb::MergesResult::Merge& item : listed->merges()) {
    if (item.has_plan() ||
        pass.untracked.contains(metadata::FileSystemOfMerge(item.key()).value_or(0)))
      continue;
    // A move that has to wait names the same rows in every pass, which is no progress.
    pass.got_on |= item.offset() == UINT64_MAX || (item.offset() != 0 && listed->track().empty());
    if (item.offset() == UINT64_MAX)
      ends.push_back(metadata::CommitOfRewrite(item, nullptr, /*old_data=*/false));
  }
  OPENEFS_RETURN_IF_ERROR(ExecuteAll(context.signal, context.metadata, group, std::move(ends)));
  const auto bytes = RewriteRuns(context, group, std::move(rewrites), /*old_data=*/false);
  if (!bytes.ok()) return bytes.status();
  pass.got_on |= *bytes > 0;
  return RoundEnd::kMore;
}

// The runs that can be written now. The list ends before the first move beyond
// kMoveBytesInFlight, as a shorter one would have. Files whose key cannot be had wait, and
// front-ends say so (server.data_waits_for_key).
std::vector<Rewrite> MergeExtentsJob::TakeRewrites(const pb::ClusterMap& map,
                                                   pb::MergesResult* listed) const {
  std::vector<Rewrite> rewrites;
  std::map<FileSystemId, absl::StatusOr<metadata::DataHome>> homes;
  uint64_t moving_bytes = 0;
  auto& merges = *listed->mutable_merges();
  for (auto merge = merges.begin(); merge != merges.end(); ++merge) {
    const auto file_system = metadata::FileSystemOfMerge(merge->key());
    if (merge->plan().pieces().empty() || !file_system.ok()) continue;
    const auto [home, is_new] = homes.try_emplace(*file_system);
    if (is_new) home->second = home_of_(*file_system);
    if (!home->second.ok()) continue;
    if (IsMove(*merge)) {
      if (!TakesMoves(map, {static_cast<StorageClass>(merge->storage_class()), home->second->zone}))
        continue;
      if (moving_bytes >= kMoveBytesInFlight) {
        merges.erase(merge, merges.end());
        break;
      }
      for (const auto& piece : merge->plan().pieces()) moving_bytes += piece.length();
    }
    // Small extents fill the metadata's disks, so merging has the share of a file system.
    rewrites.push_back({*merge, *home->second, IsMove(*merge) ? kMoveRequester : Requester()});
  }
  return rewrites;
}

}  // namespace

std::unique_ptr<Job> MakeMergeExtentsJob(HomeOf home_of) {
  return std::make_unique<MergeExtentsJob>(std::move(home_of));
}

}  // namespace openefs::control
