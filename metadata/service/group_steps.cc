// OPEN and CLOSE of one group, which need no log (unlogged_rows.h).
#include <array>
#include <memory>
#include <utility>

#include "common/metrics/metrics.h"
#include "metadata/ops/segment.h"
#include "metadata/service/group.h"
#include "metadata/state/unlogged_table.h"

namespace openefs::metadata {
namespace {

// Entries that come one after the other may be in the way for ever: then the log takes it.
constexpr int kMostTries = 6;

using Outcome = UnloggedRows::Outcome;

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

void Group::TryStep(std::unique_ptr<pb::SegmentRequest> request, size_t bytes, SegmentCallback done,
                    int tries) {
  const Outcome outcome = RunStep(*request, &done);
  Count(outcome);
  if (outcome == Outcome::kTaken) return;
  if (outcome == Outcome::kLog || tries >= kMostTries) {
    return Mutate(std::move(request), bytes, std::move(done));
  }
  if (outcome == Outcome::kWait) {
    const Scope client = ClientScopeOf(*request);
    return unlogged_.AfterLoggedSteps(client, [this, request = std::move(request), bytes,
                                               done = std::move(done), tries]() mutable {
      TryStep(std::move(request), bytes, std::move(done), tries + 1);
    });
  }
  Submit(std::move(done),
         [this, request = std::move(request), bytes, tries, outcome](SegmentCallback done) mutable {
           if (outcome == Outcome::kOnDisk) LoadRowsOf(*request);
           TryStep(std::move(request), bytes, std::move(done), tries + 1);
         });
}

UnloggedRows::Outcome Group::RunStep(const pb::SegmentRequest& request, SegmentCallback* done) {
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
  const Outcome outcome = unlogged_.Run(*scopes, apply, [this, answer](absl::Status held) {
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
  try {
    ApplySegment(txn, environment, request, &response);
  } catch (const NeedsLog&) {
    // The next try will find that, too.
  }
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
