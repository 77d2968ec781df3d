// Tending the shards of Max I/O file systems: tells them which clients and sessions have ended in
// shard 0, ends transactions that nobody else meets, and tells each shard what the others hold.
#include <map>
#include <set>

#include "common/log.h"
#include "common/metering/storage.h"
#include "common/shards.h"
#include "control/jobs/job.h"
#include "control/jobs/job_failures.h"
#include "control/system_client.h"
#include "metadata/client/shards/settlement.h"

namespace openefs::control {
namespace {

// So long the locks of a client that has ended stay in other shards.
constexpr int64_t kIntervalMs = 1'000;
// A survey asks every shard, which wakes its group.
constexpr int64_t kSurveyEveryMs = 5'000;
constexpr int64_t kPatienceMs = 2'000;

// One round for one file system. A shard that does not answer holds up no other.
class Tending {
 public:
  Tending(JobContext& context, FileSystemId fs) : context_(context), fs_(fs) {}

  // Returns where the next round goes on in the list of what has ended.
  std::string CarryEnds(const std::string& after);
  void Survey();

  const absl::Status& failure() const { return failure_; }

 private:
  using Results = std::vector<absl::StatusOr<pb::OperationResult>>;

  Results Ask(std::vector<pb::SegmentRequest> segments);
  Results AskShards(uint32_t begin, uint32_t end, const pb::Operation& operation);
  void Settle(const pb::Leg& leg);
  void ShareUsage(const Results& shards);

  JobContext& context_;
  const FileSystemId fs_;
  absl::Status failure_;
  std::set<GroupId> silent_;
};

bool AreAllThere(const std::vector<absl::StatusOr<pb::OperationResult>>& results) {
  return std::ranges::all_of(results, [](const auto& result) { return result.ok(); });
}

// Shards that are not there are still to be formatted, or have been purged.
Tending::Results Tending::Ask(std::vector<pb::SegmentRequest> segments) {
  Results results = ExecuteEachWithin(kPatienceMs, context_.metadata, segments, context_.signal);
  for (size_t i = 0; i < results.size(); ++i) {
    if (!absl::IsNotFound(results[i].status())) failure_.Update(results[i].status());
    if (absl::IsUnavailable(results[i].status()))
      silent_.insert(context_.metadata.GroupOf(segments[i].fs_id()));
  }
  return results;
}

Tending::Results Tending::AskShards(uint32_t begin, uint32_t end, const pb::Operation& operation) {
  std::vector<pb::SegmentRequest> segments;
  for (uint32_t shard = begin; shard < end; ++shard)
    segments.push_back(metadata::SegmentFor(ShardId(fs_, shard), operation));
  return Ask(std::move(segments));
}

std::string Tending::CarryEnds(const std::string& after) {
  pb::Operation operation;
  operation.mutable_read_shard()->set_ended_after(after);
  const auto first = AskShards(0, 1, operation).front();
  if (!first.ok() || first->shard().ended().empty()) return "";
  const auto& ended = first->shard().ended();
  *operation.mutable_dismiss_guests()->mutable_ended() = ended;
  if (AreAllThere(AskShards(1, ShardCount(fs_), operation))) (void)AskShards(0, 1, operation);
  return ended.size() == kMaxEndedAtOnce ? *ended.rbegin() : "";
}

void Tending::Survey() {
  pb::Operation read;
  read.mutable_read_shard();
  const Results shards = AskShards(0, ShardCount(fs_), read);
  for (const auto& shard : shards) {
    if (!shard.ok()) continue;
    for (const pb::Leg& leg : shard->shard().old_legs()) Settle(leg);
  }
  if (AreAllThere(shards)) ShareUsage(shards);
}

void Tending::Settle(const pb::Leg& leg) {
  metadata::Settlement settlement(fs_, leg, metadata::Settlement::IfUndecided::kAbort);
  while (!settlement.done()) {
    const pb::SegmentRequest next = settlement.Next();
    if (silent_.contains(context_.metadata.GroupOf(next.fs_id()))) return;
    const auto result = Ask({next}).front();
    if (!result.ok()) return;
    settlement.Take(*result);
  }
  context_.items.Add();
}

void Tending::ShareUsage(const Results& shards) {
  pb::UsageRecord whole;
  for (const auto& shard : shards) metering::AddUsage(shard->shard().usage(), 1, &whole);
  std::vector<pb::SegmentRequest> notes;
  for (uint32_t number = 0; number < shards.size(); ++number) {
    const pb::ShardResult& shard = shards[number]->shard();
    pb::Operation note;
    pb::UsageRecord& others = *note.mutable_note_usage()->mutable_of_others() = whole;
    metering::AddUsage(shard.usage(), -1, &others);
    if (others.SerializeAsString() == shard.usage_of_others().SerializeAsString()) continue;
    notes.push_back(metadata::SegmentFor(ShardId(fs_, number), std::move(note)));
  }
  (void)Ask(std::move(notes));
}

class TendShardsJob final : public Job {
 public:
  const char* name() const override { return "tend_shards"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  bool HasWork(const pb::ClusterState& cluster) const override {
    return std::ranges::any_of(cluster.file_systems(), IsSharded, &pb::FileSystem::fs_id);
  }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  std::map<FileSystemId, std::string> ended_after_;
  int64_t survey_due_ms_ = 0;
};

// A failure is no error of the round, after which the runner's pause would hold up all others.
absl::StatusOr<RoundEnd> TendShardsJob::RunRound(JobContext& context) {
  const bool surveys = context.clock.MonotonicMs() >= survey_due_ms_;
  if (surveys) survey_due_ms_ = context.clock.MonotonicMs() + kSurveyEveryMs;
  auto ended_after = std::exchange(ended_after_, {});
  for (const pb::FileSystem& fs : context.cluster->file_systems()) {
    if (!IsSharded(fs.fs_id()) || ShardNumber(fs.fs_id()) != 0) continue;
    Tending tending(context, fs.fs_id());
    ended_after_[fs.fs_id()] = tending.CarryEnds(ended_after[fs.fs_id()]);
    if (surveys) tending.Survey();
    if (tending.failure().ok() || context.signal->Stopped()) continue;
    Log(LogLevel::kWarning, "control.shards_not_tended",
        {{"file_system", fs.name()}, {"error", tending.failure().ToString()}});
    FailuresOf(*this).Add();
  }
  return RoundEnd::kDone;
}

}  // namespace

std::unique_ptr<Job> MakeTendShardsJob() { return std::make_unique<TendShardsJob>(); }

}  // namespace openefs::control
