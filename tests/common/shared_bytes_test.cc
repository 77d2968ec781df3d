#include "common/shared_bytes.h"

#include <algorithm>
#include <array>
#include <catch2/catch.hpp>
#include <random>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "common/metrics/metrics.h"

namespace openefs {
namespace {

struct SharedBytesFixture {
  explicit SharedBytesFixture(size_t max_bytes)
      : bytes(max_bytes, [this](int64_t change) { gauge.Add(change); }) {}

  // Takes one byte at a time until there is no room.
  size_t Fill(SharedBytes::Holder& holder, uint64_t tenant) {
    size_t taken = 0;
    while (bytes.TryTake(holder, tenant, 1)) ++taken;
    return taken;
  }
  void Ask(SharedBytes::Holder& holder, uint64_t tenant, const std::string& name) {
    bytes.Take(holder, tenant, 1,
               [this, name](bool granted) { answers.push_back(granted ? name : "no " + name); });
  }

  metrics::Gauge gauge;
  SharedBytes bytes;
  std::array<SharedBytes::Holder, 8> holders;
  std::vector<std::string> answers;
};

TEST_CASE("a tenant that keeps its bytes leaves a third to the others") {
  SharedBytesFixture test(90);
  CHECK(test.Fill(test.holders[0], 1) == 60);
  CHECK(test.Fill(test.holders[1], 1) == 0);
  CHECK(test.Fill(test.holders[2], 2) == 20);
  CHECK(test.gauge.Value() == 80);
}

TEST_CASE("shared bytes go to the holder that has least, and then to the first that asked") {
  SharedBytesFixture test(9);
  const auto [greedy, first, second, gone] =
      std::tie(test.holders[0], test.holders[1], test.holders[2], test.holders[3]);
  REQUIRE(test.Fill(greedy, 1) == 6);
  test.Ask(greedy, 1, "greedy");
  CHECK_FALSE(test.bytes.HoldsUpOthers(greedy));
  test.Ask(gone, 1, "gone");
  test.Ask(first, 1, "first");
  test.Ask(second, 1, "second");
  CHECK(test.bytes.HoldsUpOthers(greedy));
  test.bytes.Dismiss(gone);
  test.bytes.GiveBack(greedy, 3);
  CHECK(test.answers == std::vector<std::string>{"no gone", "first", "second", "greedy"});
}

TEST_CASE("shared bytes stay within their bound, and every wait ends") {
  constexpr size_t kMost = 100;
  constexpr size_t kLargest = 10;
  std::mt19937 random(GENERATE(1U, 2U, 3U));
  SharedBytesFixture test(kMost);
  std::array<size_t, 8> held = {};
  int waiting = 0;
  for (int step = 0; step < 5'000; ++step) {
    const size_t who = random() % held.size();
    const size_t bytes = 1 + random() % kLargest;
    if (random() % 2 == 0) {
      const size_t back = std::min(held[who], 3 * bytes);
      held[who] -= back;
      test.bytes.GiveBack(test.holders[who], back);
    } else {
      ++waiting;
      test.bytes.Take(test.holders[who], random() % 5, bytes, [&, who, bytes](bool) {
        --waiting;
        held[who] += bytes;
      });
    }
    REQUIRE(test.gauge.Value() <= static_cast<int64_t>(kMost + kMost / 4 + kLargest));
  }
  while (test.gauge.Value() > 0) {
    for (size_t who = 0; who < held.size(); ++who) {
      test.bytes.GiveBack(test.holders[who], std::exchange(held[who], 0));
    }
  }
  CHECK(waiting == 0);
}

}  // namespace
}  // namespace openefs
