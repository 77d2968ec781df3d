#include <catch2/catch.hpp>

#include "tests/metadata/engines.h"
#include "tests/metadata/ops/walk.h"
#include "tests/metadata/store/aged_engine.h"

namespace openefs::metadata {
namespace {

TEMPLATE_LIST_TEST_CASE("random steps do what POSIX says", "", AllEngines) {
  TestType maker;
  Shell shell(maker.Open());
  const uint32_t seed = GENERATE(1u, 2u, 3u);
  INFO("seed " << seed);
  Walk walk(shell, seed);
  for (int round = 0; round < 8; ++round) {
    for (int step = 0; step < 70; ++step) walk.Step();
    walk.Compare();
  }
}

TEST_CASE("random steps, merges and purges do what POSIX says on an aged store") {
  const uint32_t seed = GENERATE(1u, 2u, 3u);
  INFO("seed " << seed);
  AgedEngine aged;
  Shell shell(aged.Open(seed));
  Walk walk(shell, seed);
  for (int round = 0; round < 8; ++round) {
    for (int step = 0; step < 70; ++step) walk.Step();
    walk.WriteInPieces("pieces" + std::to_string(round % 2));
    walk.Compare();
    shell.wall_time_ns += 2 * static_cast<int64_t>(kQuietMs) * 1'000'000;
    REQUIRE(shell.MergeAll() > 0);
    shell.PurgeAll();
    walk.Compare();
  }
  aged.RequireCoverage();
}

}  // namespace
}  // namespace openefs::metadata
