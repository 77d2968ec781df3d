#include "metadata/service/flood_window.h"

#include <catch2/catch.hpp>
#include <deque>
#include "common/random.h"

namespace openefs::metadata {
namespace {

constexpr uint32_t kQuietOfPeriod = 20;
constexpr double kLeast = 1.0 / 64;

// A flood whose requests take 30 ms, and that hears of its window two periods later.
struct HarmfulFlood {
  // One in ten of its requests makes `heap` others late.
  uint32_t LateInPeriod(double window, uint32_t heap) {
    windows.push_back(window);
    uint32_t late = 0;
    for (due += std::min(windows.front(), 1.0) / 0.3; due >= 1; --due) {
      if (random.Next64() % 10 == 0) late += heap;
    }
    windows.pop_front();
    return late;
  }

  std::deque<double> windows{FloodWindow::kOpen, FloodWindow::kOpen};
  double due = 0;
  SeededRandom random{1};
};

}  // namespace

TEST_CASE("fewer than one request in a hundred is late, also where they are late in heaps") {
  const uint32_t heap = GENERATE(1, 2, 3);
  CAPTURE(heap);
  constexpr int kPeriods = 20'000;
  FloodWindow window;
  HarmfulFlood flood;
  double share = 0;
  for (int64_t period = 0; period < kPeriods; ++period) {
    const uint32_t late = flood.LateInPeriod(window.requests(), heap);
    share += static_cast<double>(late) / kQuietOfPeriod / kPeriods;
    window.Hear(kQuietOfPeriod, late);
    window.Adjust(kLeast, /*spread=*/{}, period * 100);
  }
  CHECK(share < 0.01);
  CHECK(share > 0.005);  // the flood is held back no more than is needed
}

TEST_CASE("a lighter flood that is late holds back the heaviest, and never itself") {
  const double for_floods = GENERATE(1, 4'096);
  FloodWindow window;
  for (int64_t period = 0; period < 200; ++period) {
    window.Hear(1, 2, /*late_of_floods=*/2);
    window.Adjust(kLeast, {.for_quiet = 1 << 20, .for_floods = for_floods}, period * 100);
  }
  CHECK(window.requests() == kLeast);
  CHECK(window.weighed() >= kLeast / for_floods / 2);
  CHECK_FALSE(window.disturbs());  // so it learns that it has become slower
}

TEST_CASE("a flood that comes back after some seconds finds its window as it left it") {
  FloodWindow window;
  int64_t now_ms = 0;
  for (; now_ms < 5'000; now_ms += 100) {
    window.Hear(kQuietOfPeriod, kQuietOfPeriod);
    window.Adjust(kLeast, /*spread=*/{}, now_ms);
  }
  window.Adjust(FloodWindow::kOpen, /*spread=*/{}, now_ms + 5'000);
  CHECK(window.requests() == kLeast);
  CHECK_FALSE(window.disturbs());
  window.Adjust(FloodWindow::kOpen, /*spread=*/{}, now_ms + 10'000);
  CHECK(window.requests() == FloodWindow::kOpen);
}

TEST_CASE("one stall halves the window, and five seconds later it is open again") {
  FloodWindow window;
  window.Hear(kQuietOfPeriod, 0);
  window.Adjust(kLeast, /*spread=*/{}, 0);
  window.Hear(kQuietOfPeriod, kQuietOfPeriod);
  for (int64_t period = 1; period <= 50; ++period) {
    window.Adjust(kLeast, /*spread=*/{}, period * 100);
    REQUIRE(window.requests() >= FloodWindow::kOpen / 2);
    window.Hear(kQuietOfPeriod, 0);
  }
  CHECK(window.requests() == FloodWindow::kOpen);
}

TEST_CASE("floods rest for a bounded part of the time, however many front-ends ask") {
  const auto [probes, periods] = GENERATE(table<int, int>({{1, 50}, {3, 150}, {1'000, 250}}));
  CAPTURE(probes);
  FloodWindow window;
  int rested = 0;
  for (int64_t period = 0; period < 10 * 600; ++period) {
    for (int i = 0; i < probes; ++i) window.HearProbe();
    window.Adjust(kLeast, /*spread=*/{}, period * 100);
    rested += window.requests() == 0;
  }
  CHECK(rested == Approx((3 + 9) * periods).margin(2));  // the first minute may have three's worth
}

TEST_CASE("some short rests leave time for a long one in the same minute") {
  FloodWindow window;
  int64_t period = 0;
  for (const int periods : {15, 15, 15, 70}) {
    for (int i = 0; i < periods; ++i) {
      window.HearProbe();
      window.Adjust(kLeast, /*spread=*/{}, 100 * period++);
      REQUIRE(window.requests() == 0);
    }
    for (int i = 0; i < 50; ++i) window.Adjust(kLeast, /*spread=*/{}, 100 * period++);
  }
}

TEST_CASE("a flood comes back from a rest with a small window") {
  const bool has_done_harm = GENERATE(false, true);
  CAPTURE(has_done_harm);
  FloodWindow window;
  int64_t period = 0;
  for (; period < 30; ++period) {
    window.Hear(kQuietOfPeriod, has_done_harm ? kQuietOfPeriod : 0);
    window.Adjust(kLeast, /*spread=*/{}, period * 100);
  }
  for (; period < 90; ++period) {
    window.HearProbe();
    window.Adjust(kLeast, /*spread=*/{}, period * 100);
  }
  while (window.requests() == 0) window.Adjust(kLeast, /*spread=*/{}, 100 * period++);
  CHECK(window.requests() < 2 * kLeast);
}

}  // namespace openefs::metadata
