#include "common/fair_queue.h"
#include <catch2/catch.hpp>
#include <string>

namespace openefs {
namespace {

TEST_CASE("file systems take turns in a fair queue, and so do their clients") {
  FairQueue<char> queue;
  for (const char item : std::string("abcde")) queue.Push({1, 1}, item);
  queue.Push({1, 2}, 'Q');
  for (const char item : std::string("123")) queue.Push({2, 1}, item);
  CHECK(queue.size() == 9);
  std::string order;
  while (!queue.empty()) order += queue.Pop();
  CHECK(order == "a1Q2b3cde");
  queue.Push({2, 1}, 'x');
  CHECK(queue.front() == 'x');
}

TEST_CASE("a fair queue gives backlogged clients, repair and moves fixed shares of its cost") {
  constexpr uint64_t kBytes[] = {4 << 10, 1 << 20, 300 << 10};  // by class
  FairQueue<Requester> queue;
  const auto push = [&](const Requester& requester) {
    queue.Push(requester, requester, kBytes[static_cast<int>(requester.traffic_class)]);
  };
  for (uint64_t file_system = 1; file_system <= 30; ++file_system) push({file_system, 1});
  push(kRepairRequester);
  push(kMoveRequester);
  double costs[3] = {};
  for (int i = 0; i < 20'000; ++i) {
    const Requester served = queue.Pop();
    const auto index = static_cast<int>(served.traffic_class);
    costs[index] += static_cast<double>(kBytes[index] + kItemCostBytes);
    push(served);
  }
  const double total = costs[0] + costs[1] + costs[2];
  CHECK(costs[0] / total == Approx(16.0 / 21).epsilon(0.03));
  CHECK(costs[1] / total == Approx(4.0 / 21).epsilon(0.03));
  CHECK(costs[2] / total == Approx(1.0 / 21).epsilon(0.03));
}

TEST_CASE("small items overtake a large one in a fair queue, but only up to its cost") {
  FairQueue<char> queue;
  queue.Push({1, 1}, 'L', 3 * kItemCostBytes);
  std::string order;
  for (uint64_t newcomer = 2; newcomer < 7; ++newcomer) {
    queue.Push({1, newcomer}, 's');
    order += queue.Pop();
  }
  CHECK(order == "sssLs");
}

TEST_CASE("a full fair queue has some room left for clients that do not flood it") {
  FairQueue<int> queue;
  const auto fill = [&queue](const Requester& requester) {
    int taken = 0;
    for (; queue.HasRoom(requester, queue.size() + 1, 40); ++taken) queue.Push(requester, 0);
    return taken;
  };
  CHECK(fill({1, 1}) == 40);
  CHECK(fill({}) == 4);  // background work
  CHECK(fill({1, 2}) == 4);
  CHECK(fill({2, 2}) == 2);
}

}  // namespace

}  // namespace openefs
