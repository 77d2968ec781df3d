// Tending the shards of Max I/O file systems: tells them which clients and sessions have ended in
// shard 0, ends transactions that nobody else meets, and tells each shard what the others hold.
#include <algorithm>
#include <map>
#include <random>
#include <set>

#include "common/log.h"
#include "common/metering/storage.h"
#include "common/shards.h"
#include "control/cluster/groups/jobs.h"
#include "control/core/records/system_client.h"
#include "control/core/scheduler/job.h"
#include "control/core/scheduler/job_failures.h"
#include "metadata/client/shards/settlement.h"

namespace openefs::control {
namespace {

// So long the locks of a client that has ended stay in other shards.
constexpr int64_t kIntervalMs = 1'000;
// A survey asks every shard, which wakes its group.
constexpr int64_t kSurveyEveryMs = 5'000;
constexpr int64_t kPatienceMs = 2'000;
// After so long without a survey another process may have told the shards something newer.
constexpr int64_t kForgetAfterMs = 3 * kSurveyEveryMs;

// Guests that one group is asked to dismiss at once. Its clients' changes queue behind them.
constexpr int kGuestsAtOnce = 4'096;

// What one round leaves to the next, of one file system.
struct Memory {
  std::string ended_after;                     // where it goes on in the list of what has ended
  std::map<uint32_t, pb::ShardResult> shards;  // the last answer of each
};

// One round for one file system. A shard that does not answer holds up no other.
class Tending {
 public:
  // `silent` has the groups that did not answer in this round. They are not asked again.
  Tending(JobContext& context, FileSystemId fs, Memory* memory, std::set<GroupId>* silent)
      : context_(context), fs_(fs), memory_(*memory), silent_(*silent) {}

  // True: all shards have heard of these, and more have ended.
  bool CarryEnds();
  void Survey();

  const absl::Status& failure() const { return failure_; }

 private:
  using Results = std::vector<absl::StatusOr<pb::OperationResult>>;

  Results AskWhoAnswers(const std::vector<pb::SegmentRequest>& segments) const;
  Results Ask(std::vector<pb::SegmentRequest> segments);
  Results AskShards(uint32_t begin, uint32_t end, const pb::Operation& operation);
  int EndsAtOnce() const;
  bool DismissEverywhere(const google::protobuf::RepeatedPtrField<std::string>& ended);
  void Settle(const pb::Leg& leg);
  void ShareUsage(const Results& shards);

  JobContext& context_;
  const FileSystemId fs_;
  Memory& memory_;
  std::set<GroupId>& silent_;
  absl::Status failure_;
};

Tending::Results Tending::AskWhoAnswers(const std::vector<pb::SegmentRequest>& segments) const {
  std::vector<pb::SegmentRequest> asked;
  std::vector<size_t> places;
  for (size_t i = 0; i < segments.size(); ++i) {
    if (silent_.contains(context_.metadata.GroupOf(segments[i].fs_id()))) continue;
    asked.push_back(segments[i]);
    places.push_back(i);
  }
  Results answers =
      ExecuteEach(context_.metadata, asked, {.signal = context_.signal, .timeout_ms = kPatienceMs});
  Results results(segments.size(), absl::UnavailableError("the group of a shard does not answer"));
  for (size_t i = 0; i < places.size(); ++i) results[places[i]] = std::move(answers[i]);
  return results;
}

// Shards that are not there are still to be formatted, or have been purged.
Tending::Results Tending::Ask(std::vector<pb::SegmentRequest> segments) {
  Results results = AskWhoAnswers(segments);
  for (size_t i = 0; i < results.size(); ++i) {
    if (!metadata::IsMissingFile(results[i].status())) failure_.Update(results[i].status());
    if (absl::IsUnavailable(results[i].status()))
      silent_.insert(context_.metadata.GroupOf(segments[i].fs_id()));
  }
  for (size_t i = 0; i < results.size(); ++i) {
    if (results[i].ok()) silent_.erase(context_.metadata.GroupOf(segments[i].fs_id()));
  }
  return results;
}

Tending::Results Tending::AskShards(uint32_t begin, uint32_t end, const pb::Operation& operation) {
  std::vector<pb::SegmentRequest> segments;
  for (uint32_t shard = begin; shard < end; ++shard)
    segments.push_back(metadata::SegmentFor(ShardId(fs_, shard), operation));
  return Ask(std::move(segments));
}

int Tending::EndsAtOnce() const {
  std::map<GroupId, int> shards;
  int most = 1;
  for (uint32_t shard = 1; shard < ShardCount(fs_); ++shard)
    most = std::max(most, ++shards[context_.metadata.GroupOf(ShardId(fs_, shard))]);
  return kGuestsAtOnce / most;
}

// A shard that fails is not asked again, so it costs one timeout. True: none failed.
bool Tending::DismissEverywhere(const google::protobuf::RepeatedPtrField<std::string>& ended) {
  std::vector<FileSystemId> shards;
  for (uint32_t shard = 1; shard < ShardCount(fs_); ++shard) shards.push_back(ShardId(fs_, shard));
  const int at_once = EndsAtOnce();
  for (int begin = 0; begin < ended.size(); begin += at_once) {
    pb::Operation operation;
    operation.mutable_dismiss_guests()->mutable_ended()->Add(
        ended.begin() + begin, ended.begin() + std::min(begin + at_once, ended.size()));
    std::vector<pb::SegmentRequest> segments;
    for (const FileSystemId shard : shards)
      segments.push_back(metadata::SegmentFor(shard, operation));
    const Results results = Ask(std::move(segments));
    const std::vector<FileSystemId> asked = std::exchange(shards, {});
    for (size_t i = 0; i < asked.size(); ++i) {
      if (results[i].ok()) shards.push_back(asked[i]);
    }
  }
  return shards.size() + 1 == ShardCount(fs_);
}

bool Tending::CarryEnds() {
  pb::Operation operation;
  operation.mutable_read_shard()->set_ended_after(std::exchange(memory_.ended_after, ""));
  const auto first = AskShards(0, 1, operation).front();
  if (!first.ok() || first->shard().ended().empty()) return false;
  const auto& ended = first->shard().ended();
  *operation.mutable_dismiss_guests()->mutable_ended() = ended;
  const bool is_done = DismissEverywhere(ended) && AskShards(0, 1, operation).front().ok();
  if (ended.size() < kMaxEndedAtOnce) return false;
  memory_.ended_after = *ended.rbegin();
  return is_done;
}

void Tending::Survey() {
  pb::Operation read;
  read.mutable_read_shard();
  const Results shards = AskShards(0, ShardCount(fs_), read);
  for (uint32_t number = 0; number < shards.size(); ++number) {
    if (!shards[number].ok()) continue;
    const pb::ShardResult& shard = memory_.shards[number] = shards[number]->shard();
    for (const pb::Leg& leg : shard.old_legs()) Settle(leg);
  }
  if (memory_.shards.size() == shards.size()) ShareUsage(shards);
}

void Tending::Settle(const pb::Leg& leg) {
  metadata::Settlement settlement(fs_, leg, metadata::Settlement::IfUndecided::kAbort);
  while (!settlement.done()) {
    const auto result = Ask({settlement.Next()}).front();
    if (!result.ok()) return;
    settlement.Take(*result);
  }
  context_.items.Add();
}

bool Knows(const pb::ShardResult& shard, const pb::NoteUsage& note) {
  return shard.usage_of_others().SerializeAsString() == note.of_others().SerializeAsString() &&
         shard.backlog_of_others().SerializeAsString() ==
             note.backlog_of_others().SerializeAsString();
}

// A shard that is silent counts with what it held last.
void Tending::ShareUsage(const Results& shards) {
  pb::UsageRecord whole;
  pb::Backlog backlog;  // only shard 0 is asked for that
  for (const auto& [number, shard] : memory_.shards) {
    metering::AddUsage(shard.usage(), 1, &whole);
    if (number != 0) metering::AddBacklog(shard.backlog(), &backlog);
  }
  std::vector<pb::SegmentRequest> notes;
  for (const auto& [number, shard] : memory_.shards) {
    pb::Operation note;
    pb::NoteUsage& told = *note.mutable_note_usage();
    *told.mutable_of_others() = whole;
    metering::AddUsage(shard.usage(), -1, told.mutable_of_others());
    *told.mutable_backlog_of_others() = number == 0 ? backlog : pb::Backlog();
    if (!shards[number].ok() || Knows(shard, told)) continue;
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
  std::vector<pb::FileSystem> InAnyOrder(const pb::ClusterState& cluster);

  std::minstd_rand random_;
  std::map<FileSystemId, Memory> memories_;
  int64_t survey_due_ms_ = 0;
};

// A single shard that is stuck may make its group look silent to the file systems that follow.
std::vector<pb::FileSystem> TendShardsJob::InAnyOrder(const pb::ClusterState& cluster) {
  std::vector<pb::FileSystem> sharded;
  for (const pb::FileSystem& fs : cluster.file_systems()) {
    if (IsSharded(fs.fs_id()) && ShardNumber(fs.fs_id()) == 0) sharded.push_back(fs);
  }
  std::ranges::shuffle(sharded, random_);
  return sharded;
}

// A failure is no error of the round, after which the runner's pause would hold up all others.
absl::StatusOr<RoundEnd> TendShardsJob::RunRound(JobContext& context) {
  if (context.clock.MonotonicMs() > survey_due_ms_ + kForgetAfterMs) memories_.clear();
  const bool surveys = context.clock.MonotonicMs() >= survey_due_ms_;
  if (surveys) survey_due_ms_ = context.clock.MonotonicMs() + kSurveyEveryMs;
  auto memories = std::exchange(memories_, {});
  // An end that waits for one stuck shard must not keep its whole group out of the survey.
  std::set<GroupId> silent_to_ends, silent_to_surveys;
  bool has_more = false;
  for (const pb::FileSystem& fs : InAnyOrder(*context.cluster)) {
    memories_.insert(memories.extract(fs.fs_id()));
    Tending ends(context, fs.fs_id(), &memories_[fs.fs_id()], &silent_to_ends);
    Tending survey(context, fs.fs_id(), &memories_[fs.fs_id()], &silent_to_surveys);
    has_more |= ends.CarryEnds();
    if (surveys) survey.Survey();
    const absl::Status& failure = ends.failure().ok() ? survey.failure() : ends.failure();
    if (failure.ok() || context.signal->Stopped()) continue;
    Log(LogLevel::kWarning, "control.shards_not_tended",
        {{"file_system", fs.name()}, {"error", failure.ToString()}});
    FailuresOf(*this).Add();
  }
  return has_more ? RoundEnd::kMore : RoundEnd::kDone;
}

}  // namespace

std::unique_ptr<Job> MakeTendShardsJob() { return std::make_unique<TendShardsJob>(); }

}  // namespace openefs::control
