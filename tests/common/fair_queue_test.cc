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
