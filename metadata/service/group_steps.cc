// OPEN and CLOSE of one group, which need no log (unlogged_rows.h).
#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "common/limits.h"
#include "common/metrics/metrics.h"
#include "metadata/ops/segment.h"
#include "metadata/service/group.h"
#include "metadata/state/unlogged_table.h"
#include "metadata/store/extents.h"

namespace openefs::metadata {
namespace {

// The applier may write, and rows may leave the cache, before every try. The next one uses the
// disk.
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
                              "Tries to answer OPEN or CLOSE without the log",
                              {{"outcome", outcome}});
}

void Count(Outcome outcome) {
  static const std::array<metrics::Counter*, 5> kCounters = {
      TriesThatEnded("taken"), TriesThatEnded("wait"), TriesThatEnded("overtaken"),
      TriesThatEnded("not_in_memory"), TriesThatEnded("log")};
  kCounters.at(static_cast<size_t>(outcome))->Add();
}

}  // namespace

void Group::TryStep(PendingStep step, SegmentCallback done) {
  const Source source = step.misses < kMostMisses ? Source::kMemory : Source::kDisk;
  const Outcome outcome = RunStep(*step.request, source, &done);
  Count(outcome);
  switch (outcome) {
    case Outcome::kTaken:
      return;
    case Outcome::kLog:
      return Mutate(std::move(step.request), step.bytes, std::move(done));
    case Outcome::kWait: {
      const uint64_t rows = ExpectedRows(*step.request);
      return unlogged_.AfterEntries(
          rows, [this, step = std::move(step), done = std::move(done)]() mutable {
            TryStep(std::move(step), std::move(done));
          });
    }
    case Outcome::kOvertaken:
    case Outcome::kOnDisk:
      ++step.misses;
      return TryStepOnWorker(std::move(step), outcome == Outcome::kOnDisk, std::move(done));
  }
}

void Group::TryStepOnWorker(PendingStep step, bool needs_disk, SegmentCallback done) {
  Submit(std::move(done), [this, step = std::move(step), needs_disk](SegmentCallback done) mutable {
    if (needs_disk) LoadRowsOf(*step.request);
    TryStep(std::move(step), std::move(done));
  });
}

Outcome Group::RunStep(const pb::SegmentRequest& request, Source source, SegmentCallback* done) {
  const std::optional<Scopes> scopes = ScopesOfStep(request);
  if (!scopes.has_value()) return Outcome::kLog;
  struct Answer {
    SegmentCallback done;
    std::unique_ptr<pb::SegmentResponse> response = std::make_unique<pb::SegmentResponse>();
  };
  const auto answer = std::make_shared<Answer>();
  answer->done = std::move(*done);
  absl::flat_hash_set<uint64_t> lapsed;
  ApplyEnvironment environment = EnvironmentOf(request, &lapsed);
  const auto apply = [&](Transaction& txn, StepEnvironment& step) {
    environment.step = &step;
    environment.rules = machine_.rules();  // they cannot rise while a step runs
    ApplySegment(txn, environment, request, answer->response.get());
    return answer->response->results_size() > 0;  // it has ended
  };
  const Outcome outcome = unlogged_.Run(*scopes, source, apply, [this, answer](absl::Status held) {
    if (planted_bug_ == PlantedBug::kStepsHeldByOne) held = absl::OkStatus();
    answer->done(held.ok() ? Response(std::move(answer->response)) : Response(Meaning(held)));
  });
  if (outcome != Outcome::kTaken) {
    *done = std::move(answer->done);
  } else if (unlogged_.IsDue()) {
    LogSteps();
  }
  return outcome;
}

// Runs it for nothing, with the disk, so that the next try finds its rows in memory.
void Group::LoadRowsOf(const pb::SegmentRequest& request) {
  Transaction txn(unlogged_.Snapshot());
  absl::flat_hash_set<uint64_t> lapsed;
  ApplyEnvironment environment = EnvironmentOf(request, &lapsed);
  pb::SegmentResponse response;
  (void)NextStateId(txn);
  ApplySegment(txn, environment, request, &response);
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
