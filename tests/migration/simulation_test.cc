#include "tests/migration/simulation.h"

#include <catch2/catch.hpp>
#include <cstdlib>

#include "common/log.h"
#include "tests/common/environment.h"

namespace openefs::migration {

// More seeds: OPENEFS_SEEDS=100000 OPENEFS_FROM=1 migration_test "[seeds]"
TEST_CASE("file systems migrate under faults, and stay as their twins are", "[seeds]") {
  SetLogLevel(LogLevel::kError);
  const uint64_t from = NumberFromEnvironment("OPENEFS_FROM", 1);
  const uint64_t seeds = NumberFromEnvironment("OPENEFS_SEEDS", 100);
  Counts counts;
  for (uint64_t seed = from; seed < from + seeds; ++seed) {
    const std::string failure = Simulate(seed, Planted::kNothing, &counts);
    if (!failure.empty()) FAIL("seed " << seed << ": " << failure);
  }
  WARN(seeds << " seeds: " << counts.ToString());
  CHECK(std::min({counts.switched, counts.given_up, counts.late_copies, counts.deaths, counts.waits,
                  counts.asked_again}) > 0);
}

TEST_CASE("mistakes that are planted in a migration are found out", "[seeds]") {
  SetLogLevel(LogLevel::kError);
  const Planted planted =
      GENERATE(Planted::kChangesNotNoted, Planted::kSlotsLeftBehind, Planted::kRepairsLeftBehind,
               Planted::kOldGroupForgets, Planted::kSwitchedTooEarly, Planted::kGivenUpAlone,
               Planted::kStepsNotCompared);
  Counts counts;
  std::string failure;
  for (uint64_t seed = 1; seed <= 500 && failure.empty(); ++seed) {
    failure = Simulate(seed, planted, &counts);
  }
  CAPTURE(static_cast<int>(planted));
  CHECK(failure != "");
}

}  // namespace openefs::migration
