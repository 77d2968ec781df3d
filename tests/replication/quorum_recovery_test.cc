#include "replication/node/rebuild/quorum_recovery.h"

#include <catch2/catch.hpp>
#include <vector>

#include "tests/common/temp_dir.h"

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

TEST_CASE("a survey tells the term of the last entry, if the log has that entry") {
  const TempDir directory;
  const ReplicaNodeOptions options{.node_id = 1, .cluster_id = "c", .directory = directory.path()};
  GroupWrite write;
  write.hard_state = {.term = 9, .commit = 2};
  write.entries = {{1, 2, {}, {}}, {2, 2, {}, {}}, {3, 5, {}, {}}};
  const auto log = [&] {
    return LogStore::Open({.directory = directory.path(), .node_id = 1, .cluster_id = "c"}).value();
  };
  REQUIRE(log()->Write({&write, 1}).ok());
  REQUIRE(Identity::Open(directory.path(), 1, SystemRandom::Get()).ok());
  const QuorumRecovery stopped = QuorumRecovery::Open(options, SystemClock::Get()).value();
  const auto end_for = [&stopped](uint64_t applied_index) {
    const QuorumRecovery::Survey survey = stopped.Inspect(0, applied_index).value();
    return std::vector{survey.last_index, survey.last_term, survey.commit_index};
  };
  CHECK(end_for(1) == std::vector<uint64_t>{3, 5, 2});
  CHECK(end_for(3) == std::vector<uint64_t>{3, 5, 3});
  CHECK(end_for(7) == std::vector<uint64_t>{7, 0, 7});
}

}  // namespace openefs::replication
