#include "replication/node/rebuild/quorum_recovery.h"

#include <catch2/catch.hpp>

namespace openefs::replication {

TEST_CASE("recoveries on two nodes never share an epoch, and a much later one wins") {
  constexpr int64_t kWallMs = 1'800'000'000'000;
  const uint64_t first = FirstTermOfNewEpoch(7, kWallMs, 1);
  for (int64_t seconds = 0; seconds < 40; ++seconds) {
    const uint64_t second = FirstTermOfNewEpoch(7, kWallMs + seconds * 1'000, 2);
    CHECK(second != first);
    if (seconds >= 16) CHECK(second > first);
  }
  CHECK(FirstTermOfNewEpoch(first, 0, 1) > first);
}

TEST_CASE("a recovered system group cannot have a voter of another group deleted") {
  GroupStatus system;
  GroupStatus replica;
  replica.configuration.voters = {4, 5, 6};
  CHECK_FALSE(MayDropReplica(system, replica, 4));
  system.leader = 1;
  CHECK(MayDropReplica(system, replica, 4));
  system.term = FirstTermOfNewEpoch(7, 0, 1);
  CHECK_FALSE(MayDropReplica(system, replica, 4));
  replica.configuration.voters = {1, 5, 6};
  CHECK(MayDropReplica(system, replica, 4));
  replica.rebuild = "its disk was rolled back";
  CHECK_FALSE(MayDropReplica(system, replica, 4));
}

}  // namespace openefs::replication
