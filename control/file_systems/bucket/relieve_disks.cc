// Keeps Standard from filling up. When it is short of space, the idlest large files of the file
// systems with a lifecycle policy begin to move early, and merge_extents takes them to the bucket.
//
// Front-ends let writers wait while the disks are full. So this job also tells them, in the cluster
// map, when no more room will come.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/cold_bucket.h"
#include "common/limits.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "control/cluster/placement/headroom.h"
#include "control/cluster/placement/standard_fill.h"
#include "control/core/records/typed_records.h"
#include "control/file_systems/bucket/bucket_records.h"
#include "control/file_systems/bucket/jobs.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr int64_t kReliefIntervalMs = 1'000;
constexpr int64_t kIdleReliefIntervalMs = 5'000;
constexpr int64_t kPolicyRefreshMs = 10'000;
constexpr int64_t kEarlyListPatienceMs = 3'000;
// Until Standard is critical, only files that have been unused for so long move.
constexpr int64_t kLeastIdleMinutes = 10;
// The small files at the head of an index are passed over again after so long.
constexpr int64_t kRescanMs = 60'000;
// Enough for every file that may be moving.
constexpr int kMostQueuePages = 32;
// Space returns only when the old blobs have been collected and their segments compacted.
constexpr int64_t kSpaceReturnsMs = 150'000;
// Moves that get nowhere for so long, for example under a disabled key, are not counted on.
constexpr int64_t kStallMs = 30'000;

struct Candidate {
  FileSystemId shard = 0;
  pb::EarlyMovesResult::File file;
};

// What the shards of one Standard pool can give.
struct ReliefSurvey {
  std::vector<Candidate> candidates;
  uint64_t moving_bytes = 0;

  bool IsEmpty() const { return candidates.empty() && moving_bytes == 0; }
  void Add(const ReliefSurvey& other) {
    candidates.insert(candidates.end(), other.candidates.begin(), other.candidates.end());
    moving_bytes += other.moving_bytes;
  }
};

struct MoveProgress {
  uint64_t moving_bytes = 0;
  int64_t changed_ms = 0;
  bool is_refused = false;  // the last attempt to begin moves was

  bool IsStalled(int64_t now_ms) const {
    return is_refused || (moving_bytes > 0 && now_ms >= changed_ms + kStallMs);
  }
};

class RelieveDisksJob final : public Job {
 public:
  explicit RelieveDisksJob(std::function<SurveyDisks(JobContext&)> survey)
      : survey_(std::move(survey)) {}

  const char* name() const override { return "relieve_disks"; }
  int64_t interval_ms() const override { return kReliefIntervalMs; }
  int64_t idle_interval_ms() const override { return kIdleReliefIntervalMs; }
  bool HasWork(const pb::ClusterState& state) const override { return UsesBucket(state.map()); }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  using Source = pb::ListEarlyMoves::Source;

  absl::Status RefreshPolicies(JobContext& context);
  // False: nothing is moving out of the pool, or could be.
  bool Relieve(JobContext& context, const std::string& zone, const StandardFill& fill);
  absl::Status SurveyShard(JobContext& context, FileSystemId shard, ReliefSurvey& survey);
  absl::Status RefreshProblems(JobContext& context);
  absl::Status NoteFullZones(JobContext& context, const std::vector<std::string>& low_zones);

  const std::function<SurveyDisks(JobContext&)> survey_;
  std::multimap<std::string, FileSystemId> shards_;  // with a policy, by zone
  int64_t next_refresh_ms_ = INT64_MIN;
  std::map<std::pair<FileSystemId, Source>, std::string> cursors_;  // behind small files
  int64_t next_rescan_ms_ = INT64_MIN;
  std::map<std::string, int64_t> hopeful_ms_;      // by zone: when room was last on its way
  std::map<FileSystemId, MoveProgress> progress_;  // by shard, while some pool is short

  // In this round.
  bool has_more_ = false;
  bool bucket_fails_ = false;
  bool is_bucket_full_ = false;
};

absl::StatusOr<pb::EarlyMovesResult> ListEarlyMoves(JobContext& context, FileSystemId shard,
                                                    pb::ListEarlyMoves::Source source,
                                                    const std::string& after) {
  pb::Operation list;
  list.mutable_list_early_moves()->set_fs_id(shard);
  list.mutable_list_early_moves()->set_source(source);
  list.mutable_list_early_moves()->set_after(after);
  OPENEFS_ASSIGN_OR_RETURN(
      pb::OperationResult listed,
      Execute(context.metadata, context.metadata.GroupOf(shard), std::move(list),
              {.signal = context.signal, .timeout_ms = kEarlyListPatienceMs}));
  return std::move(*listed.mutable_early_moves());
}

// Also indexes some new files.
absl::Status MoveEarly(JobContext& context, FileSystemId shard, const std::vector<InodeId>& files) {
  pb::Operation apply;
  apply.mutable_apply_lifecycle()->set_fs_id(shard);
  apply.mutable_apply_lifecycle()->set_early(true);
  apply.mutable_apply_lifecycle()->mutable_inodes()->Add(files.begin(), files.end());
  return Execute(context.metadata, context.metadata.GroupOf(shard), std::move(apply),
                 {.signal = context.signal, .timeout_ms = kEarlyListPatienceMs})
      .status();
}

std::map<FileSystemId, std::vector<InodeId>> ChooseFiles(ReliefSurvey survey,
                                                         const StandardFill& fill) {
  std::ranges::stable_sort(survey.candidates, std::greater(),
                           [](const Candidate& each) { return each.file.idle_minutes(); });
  std::map<FileSystemId, std::vector<InodeId>> chosen;
  uint64_t leaving = survey.moving_bytes;
  for (const auto& [shard, file] : survey.candidates) {
    const bool is_idle = file.idle_minutes() >= kLeastIdleMinutes;
    if (leaving >= (is_idle ? fill.ExcessBytes() : fill.CriticalBytes())) break;
    if (chosen[shard].size() == kMaxLifecycleFiles) continue;
    chosen[shard].push_back(file.inode());
    leaving += file.bytes();
  }
  return chosen;
}

absl::StatusOr<RoundEnd> RelieveDisksJob::RunRound(JobContext& context) {
  const pb::ClusterMap& map = context.cluster->map();
  const SurveyDisks ask = survey_(context);
  const DataNodeStatuses statuses = ask ? ask() : DataNodeStatuses();
  std::set<std::string> zones;
  for (const pb::PlacementGroup& group : map.placement_groups()) zones.insert(group.zone());
  const int64_t now_ms = context.clock.MonotonicMs();
  has_more_ = false;
  RoundEnd end = RoundEnd::kIdle;
  std::vector<std::string> low_zones;
  for (const std::string& zone : zones) {
    const StandardFill fill(map, statuses, zone);
    if (!fill.IsShort()) {
      hopeful_ms_.erase(zone);
      continue;
    }
    if (end == RoundEnd::kIdle) OPENEFS_RETURN_IF_ERROR(RefreshProblems(context));
    end = RoundEnd::kDone;
    OPENEFS_RETURN_IF_ERROR(RefreshPolicies(context));
    // Another process may just have moved files.
    if (shards_.contains(zone)) hopeful_ms_.try_emplace(zone, now_ms);
    if (Relieve(context, zone, fill)) hopeful_ms_[zone] = now_ms;
    if (fill.is_low()) low_zones.push_back(zone);
  }
  if (end == RoundEnd::kIdle) progress_.clear();
  if (!has_more_ && now_ms >= next_rescan_ms_) {
    cursors_.clear();
    next_rescan_ms_ = now_ms + kRescanMs;
  }
  OPENEFS_RETURN_IF_ERROR(NoteFullZones(context, low_zones));
  return has_more_ ? RoundEnd::kMore : end;
}

absl::Status RelieveDisksJob::RefreshPolicies(JobContext& context) {
  if (context.clock.MonotonicMs() < next_refresh_ms_) return absl::OkStatus();
  metadata::RecordStore records(&context.metadata, context.signal);
  std::multimap<std::string, FileSystemId> shards;
  OPENEFS_RETURN_IF_ERROR(ForEachParsedRecord<pb::EfsFileSystem>(
      records, efs_keys::AllFileSystems(), [&](const pb::EfsFileSystem& fs) {
        if (!NamesColdClass(fs.lifecycle()) || fs.fs_id() == 0 || fs.restoring() ||
            fs.state() == pb::EFS_DELETING)
          return absl::OkStatus();
        for (uint32_t shard = 0; shard < ShardCount(fs.fs_id()); ++shard)
          shards.emplace(fs.zone(), ShardId(fs.fs_id(), shard));
        return absl::OkStatus();
      }));
  shards_ = std::move(shards);
  next_refresh_ms_ = context.clock.MonotonicMs() + kPolicyRefreshMs;
  return absl::OkStatus();
}

absl::Status RelieveDisksJob::RefreshProblems(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t now_ms, ClusterTimeMs(context.metadata, context.signal));
  OPENEFS_ASSIGN_OR_RETURN(const BucketReport report,
                           ReadBucketReport(records, context.cluster->map().bucket(), now_ms));
  bucket_fails_ = !report.use.problems().empty() || !context.blobs.ReachesBucket(/*writes=*/false);
  is_bucket_full_ = std::ranges::any_of(report.use.problems(),
                                        [](const auto& each) { return each.second.is_full(); });
  return absl::OkStatus();
}

bool RelieveDisksJob::Relieve(JobContext& context, const std::string& zone,
                              const StandardFill& fill) {
  std::set<GroupId> silent;  // nobody waits for them again in this round
  const auto note_failure = [&](FileSystemId shard, const absl::Status& status) {
    if (status.ok()) return;
    if (absl::IsUnavailable(status)) silent.insert(context.metadata.GroupOf(shard));
    Log(LogLevel::kWarning, "control.bucket.early_move_failed",
        {{"file_system", shard}, {"error", status.ToString()}});
  };
  ReliefSurvey working;
  ReliefSurvey stalled;
  for (auto [each, end] = shards_.equal_range(zone); each != end; ++each) {
    const FileSystemId shard = each->second;
    if (silent.contains(context.metadata.GroupOf(shard))) continue;
    ReliefSurvey survey;
    note_failure(shard, SurveyShard(context, shard, survey));
    const int64_t now_ms = context.clock.MonotonicMs();
    MoveProgress& progress = progress_[shard];
    if (progress.moving_bytes != survey.moving_bytes || bucket_fails_)
      progress = {survey.moving_bytes, now_ms};
    (progress.IsStalled(now_ms) ? stalled : working).Add(survey);
  }
  const bool has_hope = !silent.empty() || !working.IsEmpty();
  // While the bucket is down, more moving files would only leave more when it is back.
  if (!context.blobs.ReachesBucket(/*writes=*/false)) return has_hope;
  // Stalled shards try their other files, but not in the place of any other shard's.
  stalled.moving_bytes = 0;
  for (const ReliefSurvey& survey : {working, stalled}) {
    for (const auto& [shard, files] : ChooseFiles(survey, fill)) {
      const absl::Status begun = MoveEarly(context, shard, files);
      if (begun.ok()) context.items.Add(files.size());
      progress_[shard].is_refused = !begun.ok() && !absl::IsUnavailable(begun);
      note_failure(shard, begun);
    }
  }
  return has_hope;
}

absl::Status RelieveDisksJob::SurveyShard(JobContext& context, FileSystemId shard,
                                          ReliefSurvey& survey) {
  pb::EarlyMovesResult page;
  const auto take_files = [&] {
    if (page.busy()) return;
    for (const auto& file : page.files()) survey.candidates.push_back({shard, file});
  };
  for (int pages = 0; pages == 0 || (!page.after().empty() && pages < kMostQueuePages); ++pages) {
    OPENEFS_ASSIGN_OR_RETURN(
        page, ListEarlyMoves(context, shard, pb::ListEarlyMoves::MOVING, page.after()));
    survey.moving_bytes += page.moving_bytes();
    take_files();
  }
  if (page.unindexed() > 0) OPENEFS_RETURN_IF_ERROR(MoveEarly(context, shard, {}));
  has_more_ |= page.unindexed() > kMaxLifecycleFiles;
  for (const Source source : {pb::ListEarlyMoves::MIXED, pb::ListEarlyMoves::STANDARD}) {
    std::string& cursor = cursors_[{shard, source}];
    OPENEFS_ASSIGN_OR_RETURN(page, ListEarlyMoves(context, shard, source, cursor));
    take_files();
    if (!page.files().empty() || page.after().empty()) continue;
    cursor = page.after();
    has_more_ = true;
  }
  return absl::OkStatus();
}

absl::Status RelieveDisksJob::NoteFullZones(JobContext& context,
                                            const std::vector<std::string>& low_zones) {
  const pb::Bucket& bucket = context.cluster->map().bucket();
  std::vector<std::string> full;
  for (const std::string& zone : low_zones) {
    const auto hopeful = hopeful_ms_.find(zone);
    const bool has_hope = hopeful != hopeful_ms_.end() &&
                          context.clock.MonotonicMs() < hopeful->second + kSpaceReturnsMs;
    if (is_bucket_full_ || !has_hope) full.push_back(zone);
  }
  if (std::ranges::equal(full, bucket.full_zones())) return absl::OkStatus();
  return ChangeBucket(context.metadata, context.signal, bucket, pb::SetBucket::NOTE_FULL, full);
}

}  // namespace

std::unique_ptr<Job> MakeRelieveDisksJob(std::function<SurveyDisks(JobContext&)> survey) {
  return std::make_unique<RelieveDisksJob>(std::move(survey));
}

}  // namespace openefs::control
