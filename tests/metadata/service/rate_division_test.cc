// A rate among very many access points. tests/server/traffic has the division among a few.
#include "metadata/service/rate_division.h"

#include <catch2/catch.hpp>
#include <set>

namespace openefs::metadata {
namespace {

constexpr double kTotal = 1e9;
constexpr int kPoints = 3'000;

// Of one client that wants all it can get.
double Ask(RateDivision& division, int access_point, int64_t now_ms, uint64_t highest = 0) {
  const std::string id = std::to_string(access_point);
  pb::Rates rates;
  rates.set_highest(highest);
  pb::ShareThroughput::Use use;
  use.set_exhausted(true);
  return division.Grant({1, id, rates, 1, use, 100}, kTotal, now_ms);
}

TEST_CASE("thousands of access points that come at once cause few divisions") {
  RateDivision division;
  std::set<uint32_t> counts;  // each division finds another number of clients
  for (int point = 0; point < kPoints; ++point) {
    const double equal_share = kTotal / (point + 1);
    REQUIRE(Ask(division, point, 1'000) == Approx(equal_share).epsilon(0.07));
    counts.insert(division.clients());
  }
  CHECK(counts.size() < 150);
  Ask(division, 0, 1'100);
  CHECK(division.clients() == kPoints);
}

TEST_CASE("the more access points there are, the longer a division lasts") {
  RateDivision division;
  for (int point = 0; point < 10'000; ++point) Ask(division, point, 1'000);
  Ask(division, 0, 1'300);
  Ask(division, 10'000, 1'399);
  CHECK(division.clients() == 10'000);
  Ask(division, 0, 1'400);
  CHECK(division.clients() == 10'001);
}

TEST_CASE("an access point that comes between two divisions keeps to its highest rate") {
  RateDivision division;
  for (int point = 0; point < 100; ++point) Ask(division, point, 1'000);
  Ask(division, 0, 1'100);
  CHECK(Ask(division, 100, 1'100, 5'000) == 5'000);
  CHECK(division.clients() == 100);
}

}  // namespace
}  // namespace openefs::metadata
