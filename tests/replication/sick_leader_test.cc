// A leader with a sick disk, among nodes with real threads. The simulator covers slow disks and
// time limits (tests/sim/lasting_fault_test.cc).
#include <array>
#include <catch2/catch.hpp>
#include <list>

#include "tests/disk/stalling_file_system.h"
#include "tests/replication/node_cluster.h"

namespace openefs::replication::testing {
namespace {

using DiskFault = StallingFileSystem::Fault;

struct SickLeaderCluster {
  explicit SickLeaderCluster(std::string name) : name(std::move(name)) {
    // As in production, so that leadership does not move by chance.
    nodes.options.heartbeat_ticks = 20;
    nodes.options.election_ticks = 100;
    nodes.options.read_leases = true;
    for (const NodeId id : nodes.voters()) {
      nodes.options.log_files = &disks.at(id);
      REQUIRE(nodes.Start(id).ok());
    }
    victim = nodes.WaitForLeader();
    REQUIRE(victim != 0);
  }
  ~SickLeaderCluster() { Cure(); }

  void Cure() {
    disks.at(victim).Set(DiskFault::kNone);
    nodes.machine(victim).SetHung(false);
  }
  void ProposeOnVictim() {
    nodes.node(victim).Propose(kGroup, "during", std::make_shared<TestContext>());
  }

  std::string name;
  std::array<StallingFileSystem, 4> disks;
  NodeCluster nodes{3};
  NodeId victim = 0;
};

// The clusters run side by side, since each verdict takes some seconds.
TEST_CASE("a leader with a sick disk gives up leadership and does not get it back") {
  std::list<SickLeaderCluster> clusters;
  const auto strike = [&](const char* name, DiskFault fault) -> SickLeaderCluster& {
    SickLeaderCluster& cluster = clusters.emplace_back(name);
    cluster.disks.at(cluster.victim).Set(fault);
    return cluster;
  };
  strike("hung log", DiskFault::kHung).ProposeOnVictim();
  strike("full", DiskFault::kFull).ProposeOnVictim();
  strike("read-only", DiskFault::kReadOnly).ProposeOnVictim();
  strike("hung while idle", DiskFault::kHung);
  SickLeaderCluster& store = strike("hung state machine", DiskFault::kNone);
  store.nodes.machine(store.victim).SetHung(true);
  store.ProposeOnVictim();

  for (SickLeaderCluster& cluster : clusters) {
    INFO(cluster.name);
    NodeCluster& nodes = cluster.nodes;
    const auto successor = [&] {
      const NodeId leader = nodes.WaitForLeader(cluster.victim);
      REQUIRE(leader != 0);
      return leader;
    };
    Await([&] { return nodes.Propose(successor(), "after").ok(); });
    CHECK_FALSE(nodes.node(cluster.victim).MayReadAtOnce(kGroup));
    Await([&] { return !nodes.node(cluster.victim).State().sick_disk.empty(); });
    CHECK(Eventually([&] {
      return nodes.Transfer(successor(), cluster.victim).ToString().ends_with("its disk is sick");
    }));
    CHECK(nodes.node(successor()).State().sick_disk.empty());
    cluster.Cure();
    // A log that has failed a write stays out until its node restarts.
    if (cluster.name != "read-only") CHECK(nodes.WaitUntilInStep({"after"}));
  }
}

TEST_CASE("a node reports a state machine that has failed") {
  SickLeaderCluster cluster("failing state machine");
  cluster.nodes.machine(cluster.victim).FailOn("poison");
  Await([&] { return cluster.nodes.Propose(cluster.nodes.WaitForLeader(), "poison").ok(); });
  CHECK(Eventually([&] {
    return cluster.nodes.node(cluster.victim).State().sick_disk ==
           "the store of group 1 has failed: told to fail";
  }));
}

}  // namespace
}  // namespace openefs::replication::testing
