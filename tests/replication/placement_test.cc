// Groups that come to running nodes and go.
#include <catch2/catch.hpp>
#include <random>
#include <set>
#include "node_cluster.h"
#include "replication/node/rebuild/quorum_recovery.h"
#include "tests/common/wait.h"

namespace openefs::replication::testing {
namespace {

constexpr GroupId kPlaced = 7;
constexpr NodeId kNodes = 5;

// Three voters and two observers, and one group that moves among them.
class Placing {
 public:
  Placing() {
    for (NodeId id = 1; id <= kNodes; ++id) cluster.placed[id][kPlaced] = &machines[id];
    for (NodeId id = 1; id <= kNodes; ++id) REQUIRE(cluster.Start(id).ok());
    for (const NodeId id : {4, 5}) {
      MemberChange change = cluster.Adding(id);
      change.add.set_observer(true);
      REQUIRE(Eventually([&] { return cluster.Change(cluster.WaitForLeader(), change).ok(); }));
    }
    for (const NodeId id : voters) Place(id, true);
  }

  void Place(NodeId id, bool here) {
    REQUIRE(Eventually([&] {
      cluster.node(id).Place({kPlaced, &machines[id], {1, 2, 3}, here});
      return cluster.node(id).Status(kPlaced).placed == here;
    }));
  }

  // 0: none of those that run leads.
  NodeId Leader() {
    for (NodeId id = 1; id <= kNodes; ++id) {
      if (cluster.Running(id) && cluster.node(id).Status(kPlaced).is_leader) return id;
    }
    return 0;
  }

  void Write() {
    REQUIRE(Eventually([&] {
      const NodeId leader = Leader();
      if (leader == 0) return false;
      const auto context = std::make_shared<TestContext>();
      cluster.node(leader).Propose(kPlaced, std::to_string(++proposed), context);
      return context->Wait().ok();
    }));
    acknowledged.insert(std::to_string(proposed));
  }

  // `to` has been given the group.
  void Replace(NodeId from, NodeId to) {
    voters.erase(from);
    voters.insert(to);
    MemberChange change = cluster.Adding(to, from);
    change.add.set_life(cluster.node(to).Status(kPlaced).life);
    REQUIRE(Eventually([&] {
      const NodeId leader = Leader();
      if (leader == 0) return false;
      const GroupStatus status = cluster.node(leader).Status(kPlaced);
      const raft::Configuration& now = status.configuration;
      if (!now.Contains(to))
        cluster.node(leader).ChangeMembers(kPlaced, change, [](const auto&) {});
      return status.configuration_committed && !now.joint() &&
             std::ranges::equal(now.voters, voters);
    }));
  }

  void Restart(NodeId id) {
    cluster.Kill(id);
    machines[id].LoseUnflushed();
    REQUIRE(cluster.Start(id).ok());
  }

  bool HasAll(NodeId id) {
    const std::vector<std::string> values = machines[id].Values();
    return std::ranges::includes(std::set(values.begin(), values.end()), acknowledged);
  }

  std::map<NodeId, MemoryMachine> machines;
  NodeCluster cluster{3, 2};
  std::set<NodeId> voters = {1, 2, 3};
  int proposed = 0;
  std::set<std::string> acknowledged;
};

}  // namespace

TEST_CASE_METHOD(Placing, "restored nodes do not take a group that they have forgotten for new") {
  namespace fs = std::filesystem;
  for (const NodeId id : {4, 5}) {
    Await([&] { return cluster.node(id).Status(kGroup).configuration.Contains(5); });
    cluster.Kill(id);
    fs::copy(cluster.Directory(id), cluster.Directory(id) + ".image", fs::copy_options::recursive);
    REQUIRE(cluster.Start(id).ok());
    Place(id, true);
    Replace(id - 3, id);
  }
  Write();
  Await([&] { return HasAll(3); });
  for (const NodeId id : {1, 2, 4, 5}) cluster.Kill(id);
  for (const NodeId id : {4, 5}) {
    fs::remove_all(cluster.Directory(id));
    fs::rename(cluster.Directory(id) + ".image", cluster.Directory(id));
    REQUIRE(machines[id].Clear().ok());
    REQUIRE(cluster.machine(id).Clear().ok());
    REQUIRE(cluster.Start(id).ok());
    Await([&] { return !cluster.node(id).Status(kGroup).rebuild.empty(); });
    Place(id, true);
    CHECK(cluster.node(id).Status(kPlaced).life > 1);
  }
  cluster.Kill(3);
  REQUIRE(QuorumRecovery::Open(
              {.node_id = 3, .cluster_id = "0123456789abcdef", .directory = cluster.Directory(3)},
              SystemClock::Get())
              .value()
              .Recover(kPlaced, &machines[3], [&] { return machines[3].Flush(); })
              .ok());
  REQUIRE(cluster.Start(3).ok());
  Write();
  Await([&] { return HasAll(4) && HasAll(5); });
}

TEST_CASE_METHOD(Placing, "a group moves from node to node and back while they are restarted") {
  std::mt19937 random(GENERATE(1, 2));
  const auto pick = [&](bool voter) {
    NodeId id = 0;
    while (id == 0 || voters.contains(id) != voter) id = random() % kNodes + 1;
    return id;
  };
  for (int move = 0; move < 12; ++move) {
    const NodeId from = pick(true);
    const NodeId to = pick(false);
    Write();
    Place(to, true);
    if (random() % 2 == 0) Restart(to);
    Replace(from, to);
    if (random() % 2 == 0) Restart(pick(true));
    Place(from, false);
    if (random() % 2 == 0) Restart(from);
  }
  for (NodeId id = 1; id <= kNodes; ++id) {
    CHECK(Eventually(
        [&] { return voters.contains(id) ? HasAll(id) : machines[id].AppliedIndex() == 0; }));
    CHECK(cluster.node(id).State().fatal == absl::OkStatus());
  }
  CHECK(ToString(cluster.node(1).Status(kGroup).configuration) == "1,2,3 learners 4,5");
}

TEST_CASE_METHOD(Placing, "first voters that a group has left do not begin it anew") {
  Write();
  for (const NodeId from : {1, 2}) {
    Place(from + 3, true);
    Replace(from, from + 3);
    Place(from, false);
  }
  for (const NodeId id : voters) cluster.Kill(id);
  for (const NodeId id : {1, 2}) Place(id, true);
  std::this_thread::sleep_for(std::chrono::milliseconds(500));  // five elections
  CHECK(Leader() == 0);
  for (const NodeId id : voters) REQUIRE(cluster.Start(id).ok());
  Replace(4, 1);
  CHECK(Eventually([&] { return HasAll(1); }));
}

TEST_CASE_METHOD(Placing, "an observer takes the place of a voter") {
  REQUIRE(Eventually(
      [&] { return cluster.Change(cluster.WaitForLeader(), cluster.Adding(4, 1)).ok(); }));
  CHECK(Eventually([&] {
    return ToString(cluster.node(5).Status(kGroup).configuration) == "2,3,4 learners 5";
  }));
}

TEST_CASE_METHOD(Placing,
                 "an observer becomes a voter when it is asked for, not by being rebuilt") {
  // A node that has not joined yet has no replica to rebuild.
  REQUIRE(Eventually([&] { return cluster.node(4).Status(kGroup).applied_index > 0; }));
  cluster.node(4).Rebuild(kGroup, absl::DataLossError("planted"));
  REQUIRE(Eventually([&] {
    const GroupStatus status = cluster.node(4).Status(kGroup);
    return status.life == 1 && status.rebuild.empty() && status.applied_index > 0;
  }));
  REQUIRE(
      Eventually([&] { return cluster.Change(cluster.WaitForLeader(), cluster.Adding(5)).ok(); }));
  CHECK(Eventually([&] {
    const raft::Configuration now = cluster.node(5).Status(kGroup).configuration;
    return ToString(now) == "1,2,3,5 learners 4" && IsObserver(now, 4);
  }));
}

TEST_CASE("an idle group does not keep the log segments that a busy group has filled") {
  std::map<NodeId, MemoryMachine> idle;
  NodeCluster cluster(3);
  cluster.options.segment_bytes = cluster.options.flush_log_bytes = 16 << 10;
  for (const NodeId id : cluster.voters()) cluster.placed[id][kPlaced] = &idle[id];
  cluster.StartAll();
  const auto write_to_idle = [&](const std::string& value) {
    return Eventually([&] {
      for (const NodeId id : cluster.voters()) {
        cluster.node(id).Place({kPlaced, &idle[id], {1, 2, 3}, true});
        if (!cluster.node(id).Status(kPlaced).is_leader) continue;
        const auto context = std::make_shared<TestContext>();
        cluster.node(id).Propose(kPlaced, value, context);
        context->Wait().IgnoreError();
      }
      return std::ranges::all_of(idle, [&](const auto& each) {
        return std::ranges::count(each.second.Values(), value) > 0;
      });
    });
  };
  REQUIRE(write_to_idle("before"));
  for (const NodeId id : cluster.voters()) {
    const std::string oldest = cluster.Directory(id) + "/0000000000000001.log";
    REQUIRE(Eventually([&] {
      cluster.Propose(cluster.WaitForLeader(), std::string(4 << 10, 'v')).IgnoreError();
      const GroupStatus status = cluster.node(id).Status(kPlaced);
      return status.first_index > status.last_index && !std::filesystem::exists(oldest);
    }));
  }
  cluster.KillAll();
  for (auto& [id, machine] : idle) machine.LoseUnflushed();
  cluster.StartAll();
  REQUIRE(write_to_idle("after"));
  for (const auto& [id, machine] : idle) CHECK(machine.Values().front() == "before");
}

}  // namespace openefs::replication::testing
