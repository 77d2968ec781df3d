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

TEST_CASE("packing between random steps, and during them, changes no file") {
  const uint32_t seed = GENERATE(range(1u, 7u));
  INFO("seed " << seed);
  Shell shell(MakeMemoryKv());
  Walk walk(shell, seed);
  int taken = 0;
  int listed = 0;
  for (int round = 0; round < 12; ++round) {
    for (int step = 0; step < 70; ++step) walk.Step();
    const std::string path = "pieces" + std::to_string(round);
    walk.WriteInPieces(path);
    taken += shell.PackAll([&] {
      ++listed;
      for (int step = 0; step < round % 3 * 50; ++step) walk.Step();
      if (round % 6 == 5) walk.WriteInPieces(path);
    });
    walk.Compare();
    shell.wall_time_ns += 3 * static_cast<int64_t>(kQuietMs) * 1'000'000;
    if (round % 2 == 1) shell.MergeAll();
  }
  walk.Compare();
  CHECK(taken >= 4);
  CHECK(taken < listed);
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
    shell.PackAll();
    walk.Compare();
  }
  aged.RequireCoverage();
}

}  // namespace
}  // namespace openefs::metadata
