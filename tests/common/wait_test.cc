#include "tests/common/wait.h"

#include <catch2/catch.hpp>

namespace openefs {

TEST_CASE("a wait ends at the first success, or times out and names its caller") {
  int attempts = 0;
  Await([&] { return ++attempts == 3; });
  CHECK(attempts == 3);
  const auto never = [] { return false; };
  CHECK_FALSE(Eventually(never, {.timeout_ms = 1}));
  CHECK_THROWS_WITH(Await(never, {.timeout_ms = 1}), Catch::Contains("wait_test.cc:"));
}

}  // namespace openefs
