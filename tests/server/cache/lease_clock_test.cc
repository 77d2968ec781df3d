#include "server/cache/lease_clock.h"

#include <catch2/catch.hpp>
#include <cstdint>

namespace openefs::cache {
namespace {

struct TwoClocks final : Clock {
  int64_t MonotonicNs() const override { return boot_ms * 1'000'000; }
  int64_t WallNs() const override { return date_ms * 1'000'000; }

  int64_t boot_ms = 1'000;
  int64_t date_ms = 1'700'000'000'000;
};

TEST_CASE("lease clock: time passes if either clock says so, and never goes back") {
  TwoClocks clocks;
  LeaseClock clock(&clocks);
  const auto passes_ms = [&](int64_t by_boot_ms, int64_t by_date_ms) {
    const int64_t before_ms = clock.NowMs();
    clocks.boot_ms += by_boot_ms;
    clocks.date_ms += by_date_ms;
    return clock.NowMs() - before_ms;
  };
  CHECK(passes_ms(500, 500) == 500);
  CHECK(passes_ms(500, 501) == 500);
  CHECK(passes_ms(0, 6'000) == 6'000);
  CHECK(passes_ms(6'000, 0) == 6'000);
  CHECK(passes_ms(500, -3'600'000) == 500);
}

}  // namespace
}  // namespace openefs::cache
