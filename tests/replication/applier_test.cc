// How work for a state machine is cut into turns, and what becomes of it after a stop.
#include "replication/node/group/applier.h"

#include <catch2/catch.hpp>

#include "tests/replication/node_cluster.h"

namespace openefs::replication::testing {

// A node sends few snapshots at once. One whose checkpoint nobody makes any more must not count as
// one of them for ever.
TEST_CASE("a checkpoint that is not made any more is told") {
  MemoryMachine machine;
  Inbox inbox;
  Applier applier(kGroup, &machine, &inbox);
  ApplyTask task;
  task.snapshot =
      SnapshotTask{SnapshotTask::Kind::kCheckpoint, SnapshotPaths("none", kGroup), 2, 5, 0, {}};
  applier.Submit(std::move(task));
  applier.Stop();
  const std::vector<SnapshotNews> news = inbox.Take(0).snapshot_news;
  REQUIRE(news.size() == 1);
  CHECK(news[0].kind == SnapshotNews::Kind::kCheckpoint);
  CHECK(news[0].follower == 2);
  CHECK(news[0].leader_term == 5);
  CHECK_FALSE(news[0].status.ok());
}

TEST_CASE("a long task takes several turns, and its barrier waits for the last") {
  MemoryMachine machine;
  Inbox inbox;
  Applier applier(kGroup, &machine, &inbox);
  ApplyTask task;
  task.items.resize(1'100);
  for (size_t i = 0; i < task.items.size(); ++i) task.items[i].entry.index = i + 1;
  bool has_passed = false;
  task.barriers.emplace_back([&](absl::Status status) { has_passed = status.ok(); });
  applier.Submit(std::move(task));
  for (const uint64_t applied : {512, 1'024, 1'100}) {
    CHECK_FALSE((has_passed || applier.Idle()));
    CHECK(applier.RunQueued());
    CHECK(applier.applied_index() == applied);
  }
  CHECK((has_passed && applier.Idle()));
}

}  // namespace openefs::replication::testing
