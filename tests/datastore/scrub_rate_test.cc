#include <catch2/catch.hpp>

#include "datastore/node/scrubber.h"

namespace openefs::datastore {

TEST_CASE("a scrubbing pass takes a day, unless that needs over a quarter of the disk's time") {
  constexpr uint64_t kStored = 16'000'000'000'000;
  CHECK(kStored / ScrubRate(kStored, 1'000'000'000) <= uint64_t{24} * 60 * 60);
  CHECK(ScrubRate(kStored, 200'000'000) == 50'000'000);
  CHECK(ScrubRate(kStored, 0) == 8 << 20);
  CHECK(ScrubRate(1 << 30, 1'000'000'000) == 8 << 20);
}

}  // namespace openefs::datastore
