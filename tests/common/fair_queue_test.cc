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

}  // namespace

}  // namespace openefs
