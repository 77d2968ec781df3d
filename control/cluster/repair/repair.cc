// Repair: rebuilds fragments that were not written, or were lost, as soon as their nodes are up.
// Blobs that can lose least come first. Each target node has a fixed amount in flight, and the
// targets are partitioned over the control nodes.
#include <algorithm>
#include <bit>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/limits.h"
#include "common/log.h"
#include "control/cluster/repair/jobs.h"
#include "control/cluster/repair/repair_order.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {
namespace {

constexpr int64_t kIntervalMs = 2'000;
// Fragment bytes in flight to one node. The node's fair queue decides their share beside clients.
constexpr uint64_t kRepairBytesPerNode = 2u << 20;
constexpr uint64_t kMoveBytesPerNode = 1u << 20;
// Blob bytes in flight in this process, which holds them in memory.
constexpr uint64_t kRepairBytesPerProcess = 64u << 20;
// Workers pass their partitions on this often, so none keeps a node that it cannot reach.
constexpr int64_t kPartitionRotationMs = 60'000;
// A process that stopped working finds old answers later, when the fragment may be missing again.
constexpr int64_t kStaleAnswerMs = 60'000;
// What a small blob counts: its way to the nodes costs more than its bytes.
constexpr uint64_t kLeastBytes = 64u << 10;
// A round ends after this long, or when nothing came for a while; what is under way then goes on
// into the next.
constexpr int64_t kRoundMs = 2'000;
constexpr int64_t kWaitMs = 100;
// A repair that takes longer does not use the disks but waits for a node: it no longer counts as
// under way, and nothing more is rebuilt on that node before it ends.
constexpr int64_t kHangMs = 2'000;
// What has become more urgent has its turn after this long at most.
constexpr int64_t kSurveyMs = 5'000;
// Surveys take no more than one part in so many of its time.
constexpr int64_t kSurveyPart = 20;
// After a survey of which nothing could be repaired.
constexpr int64_t kInVainMs = 30'000;

class RepairJob final : public Job {
 public:
  const char* name() const override { return "repair"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  int64_t longest_pause_ms() const override { return 0; }
  bool is_partitioned() const override { return true; }
  bool NeedsWorkers() const override { return order_.worth_sharing(); }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  struct Running {
    GroupId group = 0;
    std::string key;
    uint64_t bytes = 0;
    int64_t started_ns = 0;
    std::vector<NodeId> targets;
    NodeId charged = 0;
    uint64_t fragment_bytes = 0;
  };
  struct InFlight {
    uint64_t blob_bytes = 0;
    std::map<NodeId, uint64_t> fragment_bytes;
    std::set<NodeId> hanging;

    void Add(const Running& running) {
      blob_bytes += running.bytes;
      fragment_bytes[running.charged] += running.fragment_bytes;
    }
  };
  struct Answer {
    uint64_t ticket = 0;
    absl::StatusOr<uint32_t> rebuilt = 0;  // fragments that are durable now
  };

  absl::Status SurveyIfDue(JobContext& context);
  absl::Status StartMore(JobContext& context);
  void Start(JobContext& context, const RepairOrder::Next& next, InFlight& in_flight);
  InFlight CountInFlight(const JobContext& context) const;
  bool TakeAnswers(const JobContext& context, int64_t wait_ms);
  void NoteAnswer(const JobContext& context, Answer answer);
  void TellFailures();
  absl::Status Finish(JobContext& context, size_t least);

  std::shared_ptr<Inbox<Answer>> inbox_;
  std::map<uint64_t, Running> running_;
  uint64_t last_ticket_ = 0;
  std::map<GroupId, std::vector<pb::Operation>> finishes_;  // not committed yet

  RepairOrder order_;
  bool exhausted_ = true;       // the runs of the last survey have no more
  uint64_t finished_ = 0;       // since then
  int64_t surveyed_ms_ = 0;     // monotonic
  int64_t next_survey_ms_ = 0;  // not before, unless nodes have come or gone
  uint64_t surveyed_epoch_ = 0;

  size_t failed_ = 0;  // in this round
  absl::Status failure_;

  metrics::Counter& bytes_ = metrics::GetCounter(
      "openefs_repair_bytes_total", "User data in blobs of which fragments were rebuilt");
  metrics::Gauge& window_bytes_ = metrics::GetGauge(
      "openefs_repair_window_bytes", "Concurrency limit of repair in bytes of user data");
};

int64_t RepairAgeMs(const JobContext& context, int64_t started_ns) {
  return (context.clock.MonotonicNs() - started_ns) / 1'000'000;
}

absl::StatusOr<RoundEnd> RepairJob::RunRound(JobContext& context) {
  if (inbox_ == nullptr) inbox_ = std::make_shared<Inbox<Answer>>(context.signal);
  window_bytes_.Set(kRepairBytesPerProcess);
  finishes_.clear();  // of a round that failed: they stay queued and are found whole
  TakeAnswers(context, 0);
  if (absl::Status finished = Finish(context, 1); !finished.ok()) return finished;
  const absl::Status surveyed = SurveyIfDue(context);
  if (!surveyed.ok()) return surveyed;
  const int64_t end_ms = SystemClock::Get()->MonotonicMs() + kRoundMs;
  bool worked = false;
  while (!context.signal->Stopped() && SystemClock::Get()->MonotonicMs() < end_ms) {
    const absl::Status started = StartMore(context);
    if (!started.ok()) return started;
    if (running_.empty()) break;
    worked = true;
    // After the start, so that the data nodes work during the commit.
    if (absl::Status finished = Finish(context, kMaxOperations); !finished.ok()) return finished;
    if (!TakeAnswers(context, kWaitMs)) break;  // what is under way goes on
  }
  if (absl::Status finished = Finish(context, 1); !finished.ok()) return finished;
  if (exhausted_ && running_.empty() && failed_ > 0 && finished_ == 0) {
    next_survey_ms_ = context.clock.MonotonicMs() + kInVainMs;
  }
  TellFailures();
  if (!running_.empty() || !exhausted_) return RoundEnd::kMore;
  return worked ? RoundEnd::kDone : RoundEnd::kIdle;
}

absl::Status RepairJob::SurveyIfDue(JobContext& context) {
  const int64_t now_ms = context.clock.MonotonicMs();
  const uint64_t epoch = context.cluster->map().epoch();
  const bool due = exhausted_ || now_ms >= surveyed_ms_ + kSurveyMs;
  JobPartition partition = context.partition;
  partition.index =
      (partition.index + context.clock.WallMs() / kPartitionRotationMs) % partition.count;
  const bool unchanged = epoch == surveyed_epoch_ && partition == order_.partition();
  if (unchanged && (!due || now_ms < next_survey_ms_)) return absl::OkStatus();
  const absl::Status surveyed = order_.Survey(context, partition);
  if (!surveyed.ok()) return surveyed;
  surveyed_ms_ = context.clock.MonotonicMs();
  next_survey_ms_ = surveyed_ms_ + std::min((surveyed_ms_ - now_ms) * kSurveyPart, kInVainMs);
  surveyed_epoch_ = epoch;
  exhausted_ = order_.empty();
  finished_ = 0;
  return absl::OkStatus();
}

absl::Status RepairJob::StartMore(JobContext& context) {
  if (exhausted_) return absl::OkStatus();
  InFlight in_flight = CountInFlight(context);
  bool waits = false;
  const auto passes = [&](const RepairRun& run) {
    const auto hangs = [&](NodeId node) { return in_flight.hanging.contains(node); };
    if (std::ranges::any_of(run.targets, hangs)) return false;
    const uint64_t limit = run.is_move ? kMoveBytesPerNode : kRepairBytesPerNode;
    const bool has_room = in_flight.fragment_bytes[run.charged] < limit;
    waits |= !has_room;
    return has_room;
  };
  while (in_flight.blob_bytes < kRepairBytesPerProcess) {
    const auto next = order_.Take(context, passes);
    if (!next.ok()) return next.status();
    if (!next->has_value()) {
      exhausted_ = !waits;
      break;
    }
    Start(context, **next, in_flight);
  }
  return absl::OkStatus();
}

void RepairJob::Start(JobContext& context, const RepairOrder::Next& next, InFlight& in_flight) {
  const pb::RepairsResult::Repair& repair = next.repair;
  const RepairRun& run = *next.run;
  for (const auto& [ticket, running] : running_) {
    if (running.group == run.group && running.key == repair.key()) return;
  }
  const uint64_t ticket = ++last_ticket_;
  const uint64_t fragment_bytes = std::max<uint64_t>(
      (repair.blob_length() + run.data_fragments - 1) / run.data_fragments, kLeastBytes);
  running_[ticket] = {.group = run.group,
                      .key = repair.key(),
                      .bytes = std::max<uint64_t>(repair.blob_length(), kLeastBytes),
                      .started_ns = context.clock.MonotonicNs(),
                      .targets = run.targets,
                      .charged = run.charged,
                      .fragment_bytes = fragment_bytes * std::popcount(run.repairable_mask)};
  in_flight.Add(running_[ticket]);
  context.blobs.Repair(FromProto(repair.id()), repair.blob_length(), run.repairable_mask,
                       [inbox = inbox_, ticket](absl::StatusOr<uint32_t> rebuilt) {
                         inbox->Put({ticket, std::move(rebuilt)});
                       });
}

RepairJob::InFlight RepairJob::CountInFlight(const JobContext& context) const {
  InFlight in_flight;
  for (const auto& [ticket, running] : running_) {
    if (RepairAgeMs(context, running.started_ns) > kHangMs) {
      in_flight.hanging.insert(running.targets.begin(), running.targets.end());
    } else {
      in_flight.Add(running);
    }
  }
  return in_flight;
}

// Waits for the first. False: none came.
bool RepairJob::TakeAnswers(const JobContext& context, int64_t wait_ms) {
  std::optional<Answer> answer = inbox_->Take(wait_ms);
  const bool any = answer.has_value();
  for (; answer.has_value(); answer = inbox_->Take(0)) NoteAnswer(context, *std::move(answer));
  return any;
}

void RepairJob::NoteAnswer(const JobContext& context, Answer answer) {
  const auto running = running_.extract(answer.ticket);
  const Running& repair = running.mapped();
  if (answer.rebuilt.ok() && *answer.rebuilt == 0) {
    answer.rebuilt = absl::UnavailableError("no fragment could be rebuilt");
  }
  if (!answer.rebuilt.ok()) {
    ++failed_;
    if (!absl::IsDataLoss(failure_)) failure_ = answer.rebuilt.status();
    return;
  }
  if (RepairAgeMs(context, repair.started_ns) > kStaleAnswerMs) return;
  bytes_.Add(repair.bytes);
  pb::Operation& finish = finishes_[repair.group].emplace_back();
  finish.mutable_finish_repair()->set_key(repair.key);
  finish.mutable_finish_repair()->set_repaired_mask(*answer.rebuilt);
}

// Takes repaired blobs off the queue of each group that has at least `least` of them.
absl::Status RepairJob::Finish(JobContext& context, size_t least) {
  for (auto& [group, operations] : finishes_) {
    const size_t count = operations.size();
    if (count < least) continue;
    const absl::Status done =
        ExecuteAll(context.signal, context.metadata, group, std::exchange(operations, {}));
    if (!done.ok()) return done;
    finished_ += count;
    context.items.Add(count);
  }
  return absl::OkStatus();
}

void RepairJob::TellFailures() {
  if (failed_ == 0) return;
  Log(absl::IsDataLoss(failure_) ? LogLevel::kError : LogLevel::kWarning, "control.repair.failed",
      {{"blobs", failed_}, {"error", failure_.ToString()}});
  failed_ = 0;
  failure_ = absl::OkStatus();
}

}  // namespace

std::unique_ptr<Job> MakeRepairJob() { return std::make_unique<RepairJob>(); }

}  // namespace openefs::control
