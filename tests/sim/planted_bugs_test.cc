// Faults that are planted on purpose: each is found within a bounded number of seeds, by a cluster
// whose options favour what it takes. A checker that finds nothing proves nothing.
#include <catch2/catch.hpp>
#include <functional>
#include <string>

#include "common/fault_injection.h"
#include "common/log.h"
#include "replication/raft/raft.h"
#include "tests/sim/cluster.h"

namespace openefs::sim {
namespace {

// A few times what the last of them takes today.
constexpr uint64_t kMaxSeeds = 1600;

// What was found, and by which seed; empty: nothing. For a rare bug, `first_seed` is the seed that
// last found it.
std::string Find(uint64_t first_seed, const std::function<void(SimOptions&)>& change) {
  SetLogLevel(LogLevel::kError);
  for (uint64_t seed = first_seed; seed < first_seed + kMaxSeeds; ++seed) {
    SimOptions options = SimOptions::FromSeed(seed);
    options.safety_ms = 6'000;
    options.bit_rots = options.opens = options.amnesia = options.minor_zero_clients = 0;
    options.crashes_after_vote = options.early_answers = 0;
    change(options);
    const RunResult result = RunSeed(options);
    if (result.violation.empty()) continue;
    const std::string found = "seed " + std::to_string(seed) + ": " + result.violation;
    WARN(found.substr(0, found.find('\n')));
    return found;
  }
  return "";
}

void ManyCrashes(SimOptions& options) {
  options.crashes = options.leader_crashes = 60;
  options.down_ms = 200;
}

void ManyCuts(SimOptions& options) {
  options.partitions = 60;
  options.pauses = 30;
  options.reads = 600;
  options.attempt_timeout_ms = 200;
  options.client_timeout_ms = 400;
}

void ManySnapshots(SimOptions& options) {
  options.crashes = 60;
  options.down_ms = 2'000;
  options.retain_bytes = 2'000;
}

void ManyReadsByLease(SimOptions& options) {
  options.leases = 1;
  options.drift_percent = 0;
  options.reads = 700;
  options.think_us = 2'000;
  options.delay_us = 300;
  options.sync_us = 300;
  options.apply_us = 50;
}

void ManyTransfers(SimOptions& options) {
  ManyReadsByLease(options);
  options.transfers = 120;
  options.one_way_cuts = 60;
}

void ManyPauses(SimOptions& options) {
  ManyReadsByLease(options);
  options.pauses = 60;
  options.pause_ms = 1'000;
}

// Slow messages make two candidates in one term, and a voter is back before the second one asks.
void ManySplitVotes(SimOptions& options) {
  options.nodes = 5;
  options.leases = 0;
  options.leader_crashes = 120;
  options.delay_us = 30'000;
  options.sync_us = 10'000;
  options.think_us = 200'000;
  options.crashes_after_vote = 500;
  options.crashes_in_start = 0;
  options.down_ms = 5;
}

void ManyChanges(SimOptions& options) {
  ManyCuts(options);
  ManyCrashes(options);
  options.member_changes = 120;
}

std::string FindPlanted(PlantedBug bug, void (*favour)(SimOptions&), uint64_t first_seed = 1) {
  return Find(first_seed, [&](SimOptions& options) {
    options.planted_bug = static_cast<int64_t>(bug);
    favour(options);
  });
}

TEST_CASE("planted: result records written apart from their effects", "[seeds]") {
  CHECK(FindPlanted(PlantedBug::kResultsApart, ManyCrashes) != "");
}

TEST_CASE("planted: a snapshot without result records", "[seeds]") {
  CHECK(FindPlanted(PlantedBug::kSnapshotWithoutResults, ManySnapshots) != "");
}

// No other checker stands between this fault and the clients.
TEST_CASE("planted: reads without a barrier", "[seeds]") {
  const std::string found = FindPlanted(PlantedBug::kReadWithoutBarrier, ManyCuts);
  CHECK(found.find("linearizability") != std::string::npos);
}

TEST_CASE("planted: a duplicate in flight that is not joined", "[seeds]") {
  CHECK(FindPlanted(PlantedBug::kDuplicateNotJoined, [](SimOptions& options) {
          options.hasty = 500;
          options.names = 1;
          options.think_us = 2'000;
        }) != "");
}

TEST_CASE("planted: opens that only the leader has in memory", "[seeds]") {
  CHECK(FindPlanted(PlantedBug::kStepsHeldByOne, ManyCuts, 121) != "");
}

TEST_CASE("planted: a leader whose clock is the group's time", "[seeds]") {
  const std::string found = FindPlanted(PlantedBug::kLeaderKnowsTheTime, [](SimOptions& options) {
    options.clock_jumps = 20;
    options.transfers = 20;
  });
  CHECK(found.find("the group's time") != std::string::npos);
}

TEST_CASE("planted: acknowledgements before the disk has it", "[seeds]") {
  CHECK(FindPlanted(PlantedBug::kAckBeforePersist, [](SimOptions& options) {
          ManyCrashes(options);
          options.power_losses = 30;
        }) != "");
}

TEST_CASE("planted: votes that are not persisted", "[seeds]") {
  const std::string found = FindPlanted(PlantedBug::kVoteBeforePersist, ManySplitVotes);
  CHECK(found.find("votes: node") != std::string::npos);
}

TEST_CASE("planted: a leader that trusts itself", "[seeds]") {
  CHECK(FindPlanted(PlantedBug::kBarrierWithoutQuorum, ManyCuts) != "");
}

TEST_CASE("planted: a leader counts what it has not on disk", "[seeds]") {
  CHECK(FindPlanted(PlantedBug::kCountOwnUnstableLog, ManyCrashes) != "");
}

TEST_CASE("planted: votes for logs that are behind", "[seeds]") {
  CHECK(FindPlanted(PlantedBug::kVoteForStaleLog, [](SimOptions& options) {
          ManyCuts(options);
          ManyCrashes(options);
        }) != "");
}

TEST_CASE("planted: a configuration applied late", "[seeds]") {
  CHECK(FindPlanted(PlantedBug::kConfigurationWhenCommitted, ManyChanges, 125) != "");
}

TEST_CASE("planted: a deposed leader answers", "[seeds]") {
  CHECK(FindPlanted(PlantedBug::kAnswerAfterDeposition, ManyCuts, 30) != "");
}

TEST_CASE("planted: a lease kept while leadership is handed over", "[seeds]") {
  CHECK(FindPlanted(PlantedBug::kLeaseDuringTransfer, ManyTransfers, 12) != "");
}

TEST_CASE("planted: a lease on a stalled clock", "[seeds]") {
  CHECK(FindPlanted(PlantedBug::kLeaseOnStalledClock, ManyPauses) != "");
}

}  // namespace
}  // namespace openefs::sim
