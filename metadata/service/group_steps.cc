// OPEN and CLOSE of one group, which need no log (unlogged_rows.h).
#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "common/limits.h"
#include "common/metrics/metrics.h"
#include "metadata/contract/client_id.h"
#include "metadata/ops/driver/segment.h"
#include "metadata/rules.h"
#include "metadata/schema/extents.h"
#include "metadata/service/early_answer.h"
#include "metadata/service/group.h"

namespace openefs::metadata {
namespace {

// Rows may leave the cache before every try. After so many, other steps wait for this one's disk.
constexpr int kMostMisses = 6;

// What a step without a READ touches as a rule.
constexpr uint64_t kRowsOfStep = 32;

// An estimate: a file of small pieces between holes has more extents, up to kMaxExtentsPerRead.
uint64_t ExpectedRows(const pb::SegmentRequest& request) {
  uint64_t rows = kRowsOfStep;
  for (const pb::Operation& operation : request.operations()) {
    rows += std::min(operation.read_plan().count(), kMaxIoBytes) / kExtentPageBytes;
  }
  return rows;
}

using Outcome = UnloggedRows::Outcome;
using Source = UnloggedRows::Source;

metrics::Counter* TriesThatEnded(const char* outcome) {
  return &metrics::GetCounter("openefs_metadata_steps_total",
                              "Attempts to serve OPEN or CLOSE as an unlogged update",
                              {{"outcome", outcome}});
}

void Count(Outcome outcome) {
  static const std::array<metrics::Counter*, 5> kCounters = {
      TriesThatEnded("taken"), TriesThatEnded("wait"), TriesThatEnded("overtaken"),
      TriesThatEnded("not_in_memory"), TriesThatEnded("log")};
  kCounters.at(static_cast<size_t>(outcome))->Add();
}

void CountEarlyAnswer() {
  static metrics::Counter& counter =
      metrics::GetCounter("openefs_metadata_early_answers_total",
                          "CLOSEs and failed OPENs answered before a majority held them");
  counter.Add();
}

void AddReceipt(GroupId group, UnloggedRows::StepId step, const pb::SegmentRequest& request,
                pb::SegmentResponse* response) {
  std::optional<pb::Stateid> closed = ClosedBy(request);
  if (!closed.has_value()) return;
  pb::CloseReceipt* receipt = response->mutable_close_receipt();
  receipt->set_group(group);
  receipt->set_term(step.term);
  receipt->set_step(step.number);
  receipt->set_client_id(ClientOfSession(request.slot().session_id()));
  *receipt->mutable_stateid() = *std::move(closed);
}

}  // namespace

struct Group::PendingStep {
  SharedRequest request;
  size_t bytes = 0;
  SegmentCallback done;
  int misses = 0;  // how often it was overtaken

  // Of the last try.
  bool under_lease = false;  // from before its snapshot, as for a read
  std::unique_ptr<pb::SegmentResponse> response;
  absl::flat_hash_set<uint64_t> lapsed;
  ApplyEnvironment environment;
  std::optional<UnloggedRows::Attempt> attempt;
};

void Group::BeginStep(SharedRequest request, size_t bytes, SegmentCallback done) {
  auto step = std::make_unique<PendingStep>();
  step->request = std::move(request);
  step->bytes = bytes;
  step->done = std::move(done);
  TryStep(std::move(step));
}

void Group::TryStep(std::unique_ptr<PendingStep> step) {
  const std::optional<Scopes> scopes = ScopesOfStep(*step->request);
  if (!scopes.has_value()) return AfterTry(std::move(step), Outcome::kLog);
  step->response = std::make_unique<pb::SegmentResponse>();
  step->under_lease =
      parts_.node->MayReadAtOnce(parts_.id) || faults_.Injects(PlantedBug::kEarlyWithoutLease);
  step->lapsed.clear();
  step->environment = EnvironmentOf(*step->request, &step->lapsed);
  step->attempt.emplace(
      [step = step.get()](Transaction& txn, StepEnvironment& ids, uint32_t rules) {
        step->environment.step = &ids;
        step->environment.rules = rules;
        ApplySegment(txn, step->environment, *step->request, step->response.get());
        return step->response->results_size() > 0;  // it has ended
      });
  const Source source = step->misses < kMostMisses ? Source::kMemory : Source::kDisk;
  const Outcome outcome =
      unlogged_.Run(*scopes, source, *step->attempt, [&] { return AnswerWhenHeld(*step); });
  AfterTry(std::move(step), outcome);
}

void Group::AfterTry(std::unique_ptr<PendingStep> step, Outcome outcome) {
  Count(outcome);
  Scopes awaited = outcome == Outcome::kWait ? step->attempt->awaited() : Scopes();
  if (outcome != Outcome::kOnDisk) step->attempt.reset();
  switch (outcome) {
    case Outcome::kTaken:
      if (step->done != nullptr) step->done(std::move(step->response));  // early
      if (unlogged_.IsDue()) LogSteps();
      return;
    case Outcome::kLog:
      return Mutate(std::move(step->request), step->bytes, std::move(step->done));
    case Outcome::kWait: {
      const uint64_t rows = ExpectedRows(*step->request);
      return unlogged_.AfterEntries(
          std::move(awaited), rows,
          [this, step = std::move(step)]() mutable { TryStep(std::move(step)); });
    }
    case Outcome::kOvertaken:
      ++step->misses;
      return TryStep(std::move(step));
    case Outcome::kOnDisk:
      return ResumeOnWorker(std::move(step));
  }
}

void Group::ResumeOnWorker(std::unique_ptr<PendingStep> step) {
  SegmentCallback answer = std::move(step->done);
  Submit(std::move(answer), [this, step = std::move(step)](SegmentCallback done) mutable {
    step->done = std::move(done);
    const Outcome outcome = unlogged_.Resume(*step->attempt, [&] { return AnswerWhenHeld(*step); });
    AfterTry(std::move(step), outcome);
  });
}

// An early answer stays with the step, and is given outside the lock of the steps.
UnloggedRows::Held Group::AnswerWhenHeld(PendingStep& step) {
  if (step.under_lease && MayAnswerEarly(*step.request, *step.response)) {
    CountEarlyAnswer();
    const UnloggedRows::StepId id = step.attempt->id();
    AddReceipt(parts_.id, id, *step.request, step.response.get());
    return [this, id](const absl::Status& held) {
      if (held.ok()) unlogged_.NoteHeld(id);
    };
  }
  return [this, done = std::exchange(step.done, nullptr),
          response = std::move(step.response)](absl::Status held) mutable {
    if (faults_.Injects(PlantedBug::kStepsHeldByOne)) held = absl::OkStatus();
    done(held.ok() ? Response(std::move(response)) : Response(Meaning(held)));
  };
}

// Nearly always they are, and the repeat needs no entry.
bool Group::RepeatsHeldCloses(const pb::SegmentRequest& request) const {
  if (request.operations_size() != 1 || !request.operations(0).has_repeat_closes()) return false;
  if (faults_.Injects(PlantedBug::kEveryCloseIsHeld)) return true;
  return std::ranges::all_of(
      request.operations(0).repeat_closes().receipts(), [this](const pb::CloseReceipt& receipt) {
        return receipt.group() == parts_.id && unlogged_.IsHeld({receipt.term(), receipt.step()});
      });
}

// Any entry takes the steps along: this one does nothing else.
void Group::LogSteps() {
  if (logs_steps_.exchange(true)) return;
  auto request = std::make_unique<pb::SegmentRequest>();
  request->set_group(parts_.id);
  request->add_operations()->mutable_raise_rules()->set_version(machine_.rules());
  const size_t bytes = request->ByteSizeLong();
  proposals_.Push(std::move(request), bytes, [this](const Response&) { logs_steps_.store(false); });
}

}  // namespace openefs::metadata
