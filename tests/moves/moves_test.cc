#include <catch2/catch.hpp>

#include "common/log.h"
#include "tests/common/seeds.h"
#include "tests/moves/world.h"

namespace openefs::moves {
namespace {

std::string RunSeed(uint64_t seed, Planted planted, Counts* counts) {
  World world({.seed = seed, .planted = planted});
  std::string failure = world.Run();
  counts->Add(world.counts());
  return failure;
}

}  // namespace

TEST_CASE("places move under faults, and nothing acknowledged is out of reach", "[seeds]") {
  SetLogLevel(LogLevel::kError);
  Counts counts;
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    INFO("OPENEFS_SEEDS=1 OPENEFS_FROM=" << seed << " moves_test [many]");
    REQUIRE(RunSeed(seed, Planted::kNothing, &counts) == "");
  }
  INFO(counts.ToString());
  CHECK(counts.writes > 0);
  CHECK(counts.moves > 0);
  CHECK(counts.disks_lost > 0);
  CHECK(counts.nodes_removed > 0);
  CHECK(counts.jobs_killed > 0);
}

// OPENEFS_SEEDS gives more of them.
TEST_CASE("one host grows to three zones under faults, and loses nothing", "[seeds][growth]") {
  SetLogLevel(LogLevel::kError);
  Counts counts;
  for (const uint64_t seed : SeedsToRun(1, 30)) {
    CAPTURE(seed);
    World world({.seed = seed, .events = 800, .first_host_disks = 1 + static_cast<int>(seed % 3)});
    CHECK(world.Run() == "");
    counts.Add(world.counts());
  }
  INFO(counts.ToString());
  CHECK(counts.writes > 0);
  CHECK(counts.moves > 0);
  CHECK(counts.disks_lost > 0);
  CHECK(counts.jobs_killed > 0);
}

TEST_CASE("a pool gains placement groups under faults, and loses nothing", "[seeds][growth]") {
  SetLogLevel(LogLevel::kError);
  Counts counts;
  for (const uint64_t seed : SeedsToRun(1, 20)) {
    CAPTURE(seed);
    World world({.seed = seed, .events = 800, .grows = true, .spare_nodes = 1});
    CHECK(world.Run() == "");
    counts.Add(world.counts());
  }
  INFO(counts.ToString());
  CHECK(counts.groups_added > 0);
  CHECK(counts.writes_to_added > 0);
  CHECK(counts.disks_lost > 0);
  CHECK(counts.jobs_killed > 0);
}

// A node holds two fragments of one blob, the second of them left behind by a place that moved
// away, and a page of its list is full after the first. Whoever lists must meet the second one all
// the same.
TEST_CASE("what a place left behind is found also where a page of a list ends", "[seeds]") {
  SetLogLevel(LogLevel::kError);
  Counts counts;
  CHECK(RunSeed(50'058'878, Planted::kNothing, &counts) == "");
}

// As many seeds as one has time for: OPENEFS_SEEDS=100000 moves_test "[many]"
// OPENEFS_PLANTED=1 to 4 plants one of the mistakes, which must make seeds fail.
TEST_CASE("many seeds of moving places", "[.][many]") {
  SetLogLevel(LogLevel::kError);
  const uint64_t from = NumberFromEnvironment("OPENEFS_FROM", 1'000'000);
  const uint64_t seeds = NumberFromEnvironment("OPENEFS_SEEDS", 1'000);
  const auto planted = static_cast<Planted>(NumberFromEnvironment("OPENEFS_PLANTED", 0));
  Counts counts;
  for (uint64_t seed = from; seed < from + seeds; ++seed) {
    const std::string failure = RunSeed(seed, planted, &counts);
    if (!failure.empty()) FAIL_CHECK("seed " << seed << ": " << failure);
  }
  WARN(seeds << " seeds: " << counts.ToString());
}

TEST_CASE("mistakes that are planted in the movement are found out", "[seeds]") {
  SetLogLevel(LogLevel::kError);
  const Planted planted = GENERATE(Planted::kNoFence, Planted::kNoAdoption,
                                   Planted::kOldMembersAlone, Planted::kNewMembersAlone);
  CAPTURE(static_cast<int>(planted));
  Counts counts;
  bool found = false;
  for (uint64_t seed = 1; seed <= 300 && !found; ++seed) {
    found = !RunSeed(seed, planted, &counts).empty();
  }
  CHECK(found);
}

}  // namespace openefs::moves
