#include "common/pause_detector.h"

#include <catch2/catch.hpp>

#include "tests/common/pausable_clock.h"

namespace openefs {

TEST_CASE("time awake leaves out a pause, also before the next beat") {
  PausableClock clock;
  clock.AdvanceMs(5'000);
  CHECK(clock.AwakeMs() == 5'000);
  CHECK(clock.PausedMs(INT64_MAX) == 0);
  clock.PauseMs(95'000);
  CHECK(clock.AwakeMs() == 5'000 + PauseDetector::kMaxGapMs);
  clock.AdvanceMs(1'000);
  CHECK(clock.AwakeMs() == 6'000 + PauseDetector::kMaxGapMs);
  CHECK(clock.PausedMs(1'000) == 95'000 - PauseDetector::kMaxGapMs);
  CHECK(clock.PausedMs(999) == 0);
}

TEST_CASE("time awake advances through more pauses than are remembered, and loses none") {
  constexpr int64_t kPauses = 2 * PauseDetector::kMaxPauses;
  PausableClock clock;
  for (int64_t i = 1; i <= kPauses; ++i) {
    clock.PauseMs(PauseDetector::kMaxGapMs + 7);
    REQUIRE(clock.AwakeMs() == i * PauseDetector::kMaxGapMs);
  }
  CHECK(clock.PausedMs(INT64_MAX) == 7 * kPauses);
  CHECK(clock.PausedMs(0) == 7);
}

}  // namespace openefs
