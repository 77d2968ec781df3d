// CLOSE and a failed OPEN, answered before a majority holds them.
#include <catch2/catch.hpp>
#include <string>

#include "common/fault_injection.h"
#include "common/log.h"
#include "tests/sim/cluster.h"

namespace openefs::sim {
namespace {

// Files are opened and closed while leaders die and are cut off. Front-ends live.
SimOptions WithEarlyAnswers(uint64_t seed) {
  SimOptions options;
  options.seed = static_cast<int64_t>(seed);
  options.leases = options.early_answers = 1;
  options.opens = 700;
  options.names = 2;
  options.think_us = 10'000;
  options.delay_us = 2'000;
  options.safety_ms = 6'000;
  options.attempt_timeout_ms = 200;
  options.client_timeout_ms = 400;
  options.leader_crashes = options.partitions = 30;
  options.down_ms = 300;
  return options;
}

// A deposed leader goes on answering for a while.
SimOptions WithStaleLeaders(uint64_t seed) {
  SimOptions options = SimOptions::FromSeed(seed);
  options.leases = options.amnesia = options.minor_zero_clients = 0;
  options.early_answers = 1;
  options.opens = 700;
  options.partitions = 60;
  options.pauses = 30;
  options.safety_ms = 6'000;
  return options;
}

// `first_seed` is the one that last found it.
std::string FindEarly(PlantedBug bug, SimOptions (*options_of)(uint64_t), uint64_t first_seed) {
  constexpr uint64_t kMaxSeeds = 1'000;
  SetLogLevel(LogLevel::kError);
  for (uint64_t seed = first_seed; seed < first_seed + kMaxSeeds; ++seed) {
    SimOptions options = options_of(seed);
    options.planted_bug = static_cast<int64_t>(bug);
    const std::string violation = RunSeed(options).violation;
    if (violation.empty()) continue;
    WARN("seed " << seed << ": " << violation.substr(0, violation.find('\n')));
    return violation;
  }
  return "";
}

TEST_CASE("no closed open is left after 50 leaders have gone", "[seeds]") {
  SetLogLevel(LogLevel::kError);
  Counts counts;
  uint64_t seeds = 0;
  while (counts["leaders elected"] < 50 + seeds) {  // each run begins with an election
    const SimOptions options = WithEarlyAnswers(++seeds);
    const RunResult result = RunSeed(options);
    INFO(options.ToString());
    REQUIRE(result.violation == "");
    counts.Add(result.counts);
  }
  CHECK(counts["repeats of CLOSEs"] > 0);
}

TEST_CASE("planted: a new leader confirms CLOSEs that it has never seen", "[seeds]") {
  CHECK_THAT(FindEarly(PlantedBug::kEveryCloseIsHeld, WithEarlyAnswers, 8),
             Catch::Contains("a closed open is left"));
}

TEST_CASE("planted: a failed OPEN answered at once without a lease", "[seeds]") {
  CHECK_THAT(FindEarly(PlantedBug::kEarlyWithoutLease, WithStaleLeaders, 46),
             Catch::Contains("linearizability"));
}

}  // namespace
}  // namespace openefs::sim
