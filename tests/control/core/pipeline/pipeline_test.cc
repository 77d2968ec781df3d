#include "control/core/pipeline/pipeline.h"

#include <catch2/catch.hpp>
#include <future>
#include <vector>

namespace openefs::control {
namespace {

uint64_t Eighth() { return TransferMemoryBytes() / 8; }

int GrowAll(MemoryClaim& claim) {
  while (claim.TryGrow(Eighth())) continue;
  return static_cast<int>(claim.bytes() / Eighth());
}

}  // namespace

TEST_CASE("transfer memory: transfers share one bound, and none is stopped by the others") {
  MemoryClaim first;
  CHECK(GrowAll(first) == 8);
  {
    MemoryClaim second;
    CHECK(GrowAll(second) == 1);
    first.Shrink(first.bytes());
    CHECK(GrowAll(first) == 4);
    CHECK(GrowAll(second) == 4);
  }
  CHECK(GrowAll(first) == 8);
}

// No task ends before the pipeline is full, so its window is asked again only once it is.
TEST_CASE("pipeline: it fills its window or the memory, and gives results in their order") {
  const auto [window, expected] =
      GENERATE(table<uint64_t, size_t>({{0, 1}, {3 * Eighth(), 3}, {UINT64_MAX, 8}}));
  std::promise<void> release;
  const std::shared_future<void> released = release.get_future().share();
  size_t started = 0;
  size_t asked_at = 0;
  size_t full_at = 0;
  Pipeline<size_t> pipeline([&, window = window] {
    if (std::exchange(asked_at, started) == started && full_at == 0) {
      full_at = started;
      release.set_value();
    }
    return window;
  });
  std::vector<size_t> results;
  for (; started < 12; ++started) {
    auto task = [released, started] {
      released.wait();
      return started;
    };
    while (!pipeline.TryStart(Eighth(), task)) results.push_back(pipeline.TakeOldest());
  }
  if (full_at == 0) release.set_value();
  while (!pipeline.empty()) results.push_back(pipeline.TakeOldest());
  CHECK(full_at == expected);
  CHECK(results == std::vector<size_t>{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11});
}

}  // namespace openefs::control
