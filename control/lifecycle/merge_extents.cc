// Merging: files that were written in small pieces and are left alone now become blobs, and files
// that the life cycle has given another storage class get there. Both are written anew run by run
// (rewrite_run.h).
#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "common/shards.h"
#include "control/lifecycle/jobs.h"
#include "control/lifecycle/rewrite_run.h"
#include "control/scheduler/group_turns.h"
#include "control/scheduler/job.h"
#include "metadata/contract/merge_key.h"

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

// For the files that have no run left. In a file without a plan and without its end the next list
// goes on.
std::vector<pb::Operation> EndsOf(const pb::MergesResult& listed) {
  std::vector<pb::Operation> ends;
  for (const pb::MergesResult::Merge& merge : listed.merges()) {
    if (merge.offset() != UINT64_MAX) continue;
    pb::CommitMerge* end = ends.emplace_back().mutable_commit_merge();
    end->set_key(merge.key());
    end->set_offset(merge.offset());
    end->set_data_generation(merge.data_generation());
  }
  return ends;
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
  std::vector<Rewrite> TakeRewrites(const pb::ClusterMap& map, pb::MergesResult* listed) const;

  const HomeOf home_of_;
  std::map<GroupId, Pass> passes_;
  GroupTurns turns_;
};

absl::StatusOr<RoundEnd> MergeExtentsJob::RunRound(JobContext& context) {
  return turns_.Run(context, [&](GroupId group) { return MergeGroup(context, group); });
}

absl::StatusOr<RoundEnd> MergeExtentsJob::MergeGroup(JobContext& context, GroupId group) {
  Pass& pass = passes_[group];
  pb::Operation list;
  list.mutable_list_merges()->set_limit(kMaxMerges);
  list.mutable_list_merges()->set_after(pass.after());
  auto listed = Execute(context.signal, context.metadata, group, std::move(list));
  if (!listed.ok()) return listed.status();
  std::vector<Rewrite> rewrites = TakeRewrites(context.cluster->map(), listed->mutable_merges());
  if (!pass.Advance(listed->merges())) {
    // The queue's end. Files may have more runs than the one that each pass takes.
    return std::exchange(pass, {}).got_on ? RoundEnd::kMore : RoundEnd::kIdle;
  }
  std::vector<pb::Operation> ends = EndsOf(listed->merges());
  const auto& merges = listed->merges().merges();
  pass.got_on |= std::any_of(merges.begin(), merges.end(), [](const auto& merge) {
    return merge.offset() != 0 && !merge.has_plan();
  });
  const absl::Status ended = ExecuteAll(context.signal, context.metadata, group, std::move(ends));
  if (!ended.ok()) return ended;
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
      if (!TakesRewrites(map,
                         {static_cast<StorageClass>(merge->storage_class()), home->second->zone}))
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
