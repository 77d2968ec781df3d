// Repair: rebuilds fragments that were not written, or were lost, as soon as their nodes are up.
// Many blobs at once, those that can lose least first, and less when it would keep clients waiting.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/limits.h"
#include "common/log.h"
#include "control/repair/jobs.h"
#include "control/repair/repair_order.h"
#include "control/scheduler/background_window.h"
#include "control/scheduler/job.h"

namespace openefs::control {
namespace {

constexpr int64_t kIntervalMs = 2'000;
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
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  struct Running {
    GroupId group = 0;
    std::string key;
    uint64_t bytes = 0;
    int64_t started_ns = 0;
    std::vector<NodeId> targets;
  };
  struct Answer {
    uint64_t ticket = 0;
    absl::StatusOr<uint32_t> rebuilt = 0;  // fragments that are durable now
  };

  absl::Status SurveyIfDue(JobContext& context);
  absl::Status StartMore(JobContext& context);
  void Start(JobContext& context, const RepairOrder::Next& next);
  uint64_t BytesUnderWay(const JobContext& context) const;
  std::set<NodeId> NodesThatHang(const JobContext& context) const;
  std::vector<Answer> TakeAnswers(int64_t wait_ms);
  void TellFailures();
  absl::Status Finish(JobContext& context, std::vector<Answer> answers);

  std::shared_ptr<Inbox<Answer>> inbox_;
  std::map<uint64_t, Running> running_;
  uint64_t last_ticket_ = 0;

  RepairOrder order_;
  bool exhausted_ = true;       // the runs of the last survey have no more
  uint64_t finished_ = 0;       // since then
  int64_t surveyed_ms_ = 0;     // monotonic
  int64_t next_survey_ms_ = 0;  // not before, unless nodes have come or gone
  uint64_t surveyed_epoch_ = 0;

  size_t failed_ = 0;  // in this round
  absl::Status failure_;

  BackgroundWindow window_;
  metrics::Counter& bytes_ = metrics::GetCounter(
      "openefs_repair_bytes_total", "User data in blobs of which fragments were rebuilt");
  metrics::Gauge& window_bytes_ = metrics::GetGauge(
      "openefs_repair_window_bytes",
      "Concurrency limit of repair in bytes of user data; lower under client load");
};

bool Hangs(const JobContext& context, int64_t started_ns) {
  return context.clock.MonotonicNs() - started_ns > kHangMs * 1'000'000;
}

absl::StatusOr<RoundEnd> RepairJob::RunRound(JobContext& context) {
  if (inbox_ == nullptr) inbox_ = std::make_shared<Inbox<Answer>>(context.signal);
  const absl::Status before = Finish(context, TakeAnswers(0));
  if (!before.ok()) return before;
  const absl::Status surveyed = SurveyIfDue(context);
  if (!surveyed.ok()) return surveyed;
  const int64_t end_ms = SystemClock::Get()->MonotonicMs() + kRoundMs;
  bool worked = false;
  while (!context.signal->Stopped() && SystemClock::Get()->MonotonicMs() < end_ms) {
    const absl::Status started = StartMore(context);
    if (!started.ok()) return started;
    if (running_.empty()) break;
    worked = true;
    std::vector<Answer> answers = TakeAnswers(kWaitMs);
    if (answers.empty()) break;  // others have their turn; what is under way goes on
    const absl::Status finished = Finish(context, std::move(answers));
    if (!finished.ok()) return finished;
  }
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
  if (epoch == surveyed_epoch_ && (!due || now_ms < next_survey_ms_)) return absl::OkStatus();
  const absl::Status surveyed = order_.Survey(context);
  if (!surveyed.ok()) return surveyed;
  surveyed_ms_ = context.clock.MonotonicMs();
  next_survey_ms_ = surveyed_ms_ + std::min((surveyed_ms_ - now_ms) * kSurveyPart, kInVainMs);
  surveyed_epoch_ = epoch;
  // Who asks for a window counts as a flood, and clients would share theirs with an idle job.
  exhausted_ = order_.empty();
  finished_ = 0;
  return absl::OkStatus();
}

absl::Status RepairJob::StartMore(JobContext& context) {
  if (exhausted_) return absl::OkStatus();
  const std::set<NodeId> hanging = NodesThatHang(context);
  const auto passes = [&](const RepairRun& run) {
    return std::none_of(run.targets.begin(), run.targets.end(),
                        [&](NodeId node) { return hanging.contains(node); });
  };
  const uint64_t window_bytes = uint64_t{window_.Pieces(context)} * kMaxIoBytes;
  window_bytes_.Set(static_cast<int64_t>(window_bytes));
  // What comes next is not known before it is taken, so there must be room for the largest blob.
  while (!exhausted_ && BytesUnderWay(context) + kMaxIoBytes <= window_bytes) {
    const auto next = order_.Take(context, passes);
    if (!next.ok()) return next.status();
    exhausted_ = !next->has_value();
    if (!exhausted_) Start(context, **next);
  }
  return absl::OkStatus();
}

void RepairJob::Start(JobContext& context, const RepairOrder::Next& next) {
  const pb::RepairsResult::Repair& repair = next.repair;
  for (const auto& [ticket, running] : running_) {
    if (running.group == next.run->group && running.key == repair.key()) return;
  }
  const uint64_t ticket = ++last_ticket_;
  running_[ticket] = {next.run->group, repair.key(),
                      std::max<uint64_t>(repair.blob_length(), kLeastBytes),
                      context.clock.MonotonicNs(), next.run->targets};
  context.blobs.Repair(FromProto(repair.id()), repair.blob_length(), next.run->repairable_mask,
                       [inbox = inbox_, ticket](absl::StatusOr<uint32_t> rebuilt) {
                         inbox->Put({ticket, std::move(rebuilt)});
                       });
}

uint64_t RepairJob::BytesUnderWay(const JobContext& context) const {
  uint64_t bytes = 0;
  for (const auto& [ticket, running] : running_) {
    if (!Hangs(context, running.started_ns)) bytes += running.bytes;
  }
  return bytes;
}

std::set<NodeId> RepairJob::NodesThatHang(const JobContext& context) const {
  std::set<NodeId> nodes;
  for (const auto& [ticket, running] : running_) {
    if (!Hangs(context, running.started_ns)) continue;
    nodes.insert(running.targets.begin(), running.targets.end());
  }
  return nodes;
}

// What has come, as much as one entry of the metadata may finish; waits for the first.
std::vector<RepairJob::Answer> RepairJob::TakeAnswers(int64_t wait_ms) {
  std::vector<Answer> answers;
  std::optional<Answer> answer = inbox_->Take(wait_ms);
  while (answer.has_value()) {
    answers.push_back(*std::move(answer));
    answer = answers.size() < kMaxOperations ? inbox_->Take(0) : std::nullopt;
  }
  return answers;
}

absl::Status RepairJob::Finish(JobContext& context, std::vector<Answer> answers) {
  std::map<GroupId, std::vector<pb::Operation>> finishes;
  for (Answer& answer : answers) {
    const auto running = running_.extract(answer.ticket);
    const Running& repair = running.mapped();
    if (answer.rebuilt.ok() && *answer.rebuilt == 0) {
      answer.rebuilt = absl::UnavailableError("no fragment could be rebuilt");
    }
    if (!answer.rebuilt.ok()) {
      ++failed_;
      if (!absl::IsDataLoss(failure_)) failure_ = answer.rebuilt.status();
      continue;
    }
    bytes_.Add(repair.bytes);
    pb::Operation& finish = finishes[repair.group].emplace_back();
    finish.mutable_finish_repair()->set_key(repair.key);
    finish.mutable_finish_repair()->set_repaired_mask(*answer.rebuilt);
  }
  for (auto& [group, operations] : finishes) {
    const size_t count = operations.size();
    const absl::Status done =
        ExecuteAll(context.signal, context.metadata, group, std::move(operations));
    if (!done.ok()) return done;  // they stay queued and are found whole next time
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
