#include "datastore/client/admission.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <functional>
#include <vector>

#include "common/metrics/metrics.h"

namespace openefs::datastore {

TEST_CASE("writes beyond the limit wait their turn, and beyond their own limit are refused") {
  metrics::Gauge waiting;
  Admission admission(100, 100, &waiting);
  std::vector<int> order;
  const auto go = [&](int who) { return [&order, who] { order.push_back(who); }; };
  CHECK(admission.Enter(60, go(0)) == Admission::Verdict::kGo);
  CHECK(admission.Enter(60, go(1)) == Admission::Verdict::kWait);
  CHECK(admission.Enter(10, go(2)) == Admission::Verdict::kWait);  // no overtaking
  CHECK(admission.Enter(56, go(3)) == Admission::Verdict::kRefused);
  CHECK(order.empty());
  CHECK(waiting.Value() == 2);
  admission.Leave(60);
  CHECK(waiting.Value() == 0);
  CHECK(order == std::vector<int>{1, 2});
  CHECK(admission.Enter(200, go(4)) == Admission::Verdict::kRefused);
  admission.Leave(60);
  admission.Leave(10);
  CHECK(admission.Enter(200, go(5)) == Admission::Verdict::kGo);  // alone it may be larger
}

TEST_CASE("a client that has filled the queue is refused, and another one waits") {
  metrics::Gauge waiting;
  Admission admission(1, 100, &waiting);
  const auto enter = [&](uint64_t client) { return admission.Enter(1, [] {}, {1, client}); };
  while (enter(1) != Admission::Verdict::kRefused) {
  }
  CHECK(enter(2) == Admission::Verdict::kWait);
}

TEST_CASE("who is let in and done at once does not let in the next one from within") {
  metrics::Gauge waiting;
  Admission admission(1, 100'000, &waiting);
  int depth = 0;
  int deepest = 0;
  int done = 0;
  REQUIRE(admission.Enter(1, [] {}) == Admission::Verdict::kGo);
  for (int i = 0; i < 100'000; ++i) {
    REQUIRE(admission.Enter(1, [&] {
      deepest = std::max(deepest, ++depth);
      ++done;
      admission.Leave(1);
      --depth;
    }) == Admission::Verdict::kWait);
  }
  admission.Leave(1);
  CHECK(done == 100'000);
  CHECK(deepest == 1);
}

}  // namespace openefs::datastore
