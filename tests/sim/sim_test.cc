// The cluster simulator itself: a fixed budget of seeds, and that a seed is the same run every
// time. A failing seed is run again with openefs-sim --seeds 1 --from SEED.
#include <catch2/catch.hpp>
#include <set>

#include "common/log.h"
#include "tests/sim/cluster.h"

namespace openefs::sim {
namespace {

// Enough for every event below to happen. `./do test-long simulators` runs thousands.
constexpr uint64_t kSeeds = 100;

TEST_CASE("a cluster keeps its promises under faults", "[seeds]") {
  SetLogLevel(LogLevel::kError);
  Counts counts;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const SimOptions options = SimOptions::FromSeed(seed);
    const RunResult result = RunSeed(options);
    INFO(options.ToString());
    REQUIRE(result.violation == "");
    counts.Add(result.counts);
  }
  WARN("seeds " << kSeeds << "\n" << counts.ToString());
  CHECK(counts["leaders elected"] >= kSeeds);
  CHECK(counts["operations linearized"] > 10 * kSeeds);
  CHECK(counts["crashes"] > 0);
  CHECK(counts["retries of clients"] > 0);
  for (const char* event : {"snapshots installed",
                            "snapshots installed by a new replica",
                            "joint changes completed",
                            "machines added",
                            "removed replicas taken away",
                            "transfers done",
                            "read barriers held by a lease",
                            "reads at once under a lease",
                            "denials met",
                            "reads and writes by opens",
                            "reads and steps that waited for the disk",
                            "writes torn",
                            "processes killed on a machine that goes on",
                            "pauses of a leader",
                            "partitions",
                            "messages overtaken",
                            "messages doubled",
                            "messages lost",
                            "memories lost",
                            "operations of NFSv4.0 answered"}) {
    INFO(event);
    CHECK(counts[event] > 0);
  }
}

// Without the options that came later, which would make another run of the seed.
SimOptions AsItFailed(uint64_t seed) {
  SimOptions options = SimOptions::FromSeed(seed);
  options.opens = options.amnesia = options.minor_zero_clients = options.flush_early = 0;
  options.denials = options.io_by_opens = options.cold_reads = options.spare_voters_lag = 0;
  options.crashes_after_vote = options.early_answers = 0;
  options.worker_us = SimOptions().worker_us;
  return options;
}

TEST_CASE("clients go on, and no stateid is given out twice, when all memory is lost", "[seeds]") {
  SetLogLevel(LogLevel::kError);
  Counts counts;
  // One seed in twenty or thirty loses such an open.
  const std::string rare = "opens of NFSv4.0 lost with all their holders' memory";
  for (uint64_t seed = 1; seed <= 30 || (counts[rare] == 0 && seed <= 500); ++seed) {
    SimOptions options = AsItFailed(seed);
    options.amnesia = 1'000;
    options.opens = 950;
    options.minor_zero_clients = 2;
    options.power_losses = 30;
    options.down_ms = 100;
    const RunResult result = RunSeed(options);
    INFO(options.ToString());
    REQUIRE(result.violation == "");
    counts.Add(result.counts);
  }
  CHECK(counts["opens lost with all their holders' memory"] > 0);
  CHECK(counts[rare] > 0);
}

TEST_CASE("a write that was put off gets through while an idle group's time stands ahead") {
  SetLogLevel(LogLevel::kError);
  CHECK(RunSeed(AsItFailed(90'011'938)).violation == "");
}

TEST_CASE("a leader that is paused when the faults end logs its opens afterwards") {
  SetLogLevel(LogLevel::kError);
  CHECK(RunSeed(AsItFailed(90'016'160)).violation == "");
}

TEST_CASE("rot spares the last frame on the disk, though a failed sync left another in the cache") {
  SetLogLevel(LogLevel::kError);
  CHECK(RunSeed(SimOptions::FromSeed(36'129'865)).violation == "");
}

TEST_CASE("a seed is the same run every time", "[seeds]") {
  SetLogLevel(LogLevel::kError);
  std::set<uint64_t> hashes;
  for (const uint64_t seed : {101, 102, 103}) {
    SimOptions options = SimOptions::FromSeed(seed);
    options.safety_ms = 3'000;
    const RunResult first = RunSeed(options);
    const RunResult second = RunSeed(options);
    CHECK(first.hash == second.hash);
    CHECK(first.events == second.events);
    CHECK(first.counts.ToString() == second.counts.ToString());
    hashes.insert(first.hash);
  }
  CHECK(hashes.size() == 3);
}

}  // namespace
}  // namespace openefs::sim
