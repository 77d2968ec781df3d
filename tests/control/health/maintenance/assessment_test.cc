#include "control/health/maintenance/assessment.h"

#include <catch2/catch.hpp>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/blob_ids.h"
#include "control/cluster/groups/leader_evacuation.h"
#include "control/cluster/membership/loss_check.h"
#include "control/cluster/nodes/readiness.h"
#include "control/health/maintenance/host_window.h"
#include "control/health/status/planned_outage.h"
#include "control/health/status/verdict.h"
#include "tests/control/support/fakes.h"

namespace openefs::control {
namespace {

using Catch::Contains;

std::string AddressOfHost(NodeId id) { return absl::StrCat("10.0.0.", id); }

// Host N has data node N and front-end N, in zones that alternate. The first three have metadata
// nodes, and host 1 leads. One placement group spans all hosts.
struct HostsScene : Observation {
  explicit HostsScene(NodeId hosts = 3) {
    pb::PlacementGroup* const placement = state.mutable_map()->add_placement_groups();
    placement->set_id(1);
    placement->set_code(hosts == 3 ? pb::RS_1_2 : pb::RS_3_3);
    front_ends.set_complete(true);
    for (NodeId id = 1; id <= hosts; ++id) {
      const std::string zone = absl::StrCat("az-", (id - 1) % 3 + 1);
      pb::DataNode* const node = state.mutable_map()->add_data_nodes();
      node->set_node_id(id);
      node->set_az(zone);
      node->set_address(AddressOfHost(id) + ":7002");
      data_nodes[id].set_capacity_bytes(1'000);
      data_nodes[id].set_free_bytes(600);
      placement->add_node_ids(id);
      pb::FrontEnd* const front_end = front_ends.add_front_ends();
      front_end->set_id(id);
      front_end->set_az(zone);
      front_end->set_holds_addresses(true);
      front_end->add_listen(AddressOfHost(id));
      if (id <= 3) AddMetadataNode(id, zone);
    }
  }
  void AddMetadataNode(NodeId id, const std::string& zone) {
    metadata_locations[id] = {zone, AddressOfHost(id) + ":7001"};
    metadata_nodes[id].set_formed(true);
    for (const GroupId group : {0, 1}) {
      leaders[group].set_group(group);
      leaders[group].set_leader(1);
      leaders[group].add_voters(id);
      auto* const replica = metadata_nodes[id].add_groups();
      replica->set_group(group);
      replica->set_leader(1);
    }
    for (const NodeId other : {id % 3 + 1, (id + 1) % 3 + 1}) {
      auto* const peer = metadata_nodes[id].add_peers();
      peer->set_node_id(other);
      peer->set_connected(true);
    }
  }
  pb::DataNode& Data(int id) { return *state.mutable_map()->mutable_data_nodes(id - 1); }
  void StopData(int id) {
    Data(id).set_status(pb::NODE_DOWN);
    data_nodes.erase(id);
  }
  void StopLastHost() {
    const int id = state.map().data_nodes_size();
    StopData(id);
    metadata_nodes.erase(id);
    front_ends.mutable_front_ends()->RemoveLast();
  }
  MaintenanceWindow Window(NodeId host) const { return *WindowFor(*this, AddressOfHost(host)); }
  void Open(NodeId host) {
    MaintenanceWindow window = Window(host);
    window.set_left_ms(3'600'000);
    *maintenance.add_windows() = window;
  }
  void AddOneZonePool() {
    pb::PlacementGroup* const group = state.mutable_map()->add_placement_groups();
    group->set_id(MakePlacementGroupId(StorageClass::kStandard, true, 1));
    group->set_code(pb::RS_1_1);
    group->set_zone("az-1");
    for (const NodeId id : {1, 4}) group->add_node_ids(id);
  }
  MaintenanceAssessment Assess(NodeId host, bool accept_outage = false) const {
    return AssessMaintenance(*this, Window(host), facts, accept_outage);
  }
  std::string Blockers(NodeId host) const { return absl::StrJoin(Assess(host).blockers, " "); }

  MaintenanceFacts facts;
};

TEST_CASE("maintenance: a host may stop only if the others keep every quorum") {
  HostsScene scene;
  for (const NodeId host : {1, 2, 3}) CHECK(scene.Assess(host).safe());
  SECTION("another voter is silent") { scene.metadata_nodes.erase(3); }
  SECTION("another host runs, but is in maintenance") { scene.Open(3); }
  SECTION("another voter has a sick disk") { scene.metadata_nodes[3].set_sick_disk("hung"); }
  SECTION("another voter is quarantined") {
    scene.metadata_nodes[3].mutable_groups(1)->set_rebuild("damaged");
  }
  SECTION("another voter needs a snapshot") { scene.leaders[1].add_need_snapshot(3); }
  SECTION("another voter is far behind") {
    scene.leaders[1].set_commit_index(100'000);
    (*scene.leaders[1].mutable_match_index())[3] = 5;
  }
  CHECK_THAT(scene.Blockers(1), Contains("would have no quorum"));
  CHECK(scene.Assess(3).safe());
}

TEST_CASE("every command that stops a node answers alike, for every fault of another voter") {
  struct Fault {
    const char* name;
    void (*cause)(HostsScene&);
    bool may_stop;
    bool may_revoke;  // a stolen host goes even if the others have to wait then
  };
  const Fault faults[] = {
      {"none", [](HostsScene&) {}, true, true},
      {"silent", [](HostsScene& s) { s.metadata_nodes.erase(3); }, false, false},
      {"failed", [](HostsScene& s) { s.metadata_nodes[3].set_failure("log"); }, false, false},
      {"emptied", [](HostsScene& s) { s.metadata_nodes[3].clear_groups(); }, false, false},
      {"quarantined",
       [](HostsScene& s) { s.metadata_nodes[3].mutable_groups(1)->set_rebuild("damaged"); }, false,
       false},
      {"sick disk", [](HostsScene& s) { s.metadata_nodes[3].set_sick_disk("hung"); }, false, true},
      {"needs a snapshot", [](HostsScene& s) { s.leaders[1].add_need_snapshot(3); }, false, true},
      {"far behind",
       [](HostsScene& s) {
         s.leaders[1].set_commit_index(100'000);
         (*s.leaders[1].mutable_match_index())[3] = 5;
       },
       false, true},
      {"broken link",
       [](HostsScene& s) {
         s.metadata_nodes[2].mutable_peers(0)->set_connected(false);
         s.metadata_nodes[3].mutable_peers(1)->set_connected(false);
       },
       false, true},
  };
  for (const Fault& fault : faults) {
    HostsScene scene;
    fault.cause(scene);
    for (auto& replica : *scene.metadata_nodes[1].mutable_groups()) {
      replica = scene.leaders[replica.group()];
      replica.set_is_leader(true);
    }
    // The node that has the fault may always go.
    for (const NodeId node : {1, 3}) {
      CAPTURE(fault.name, node);
      const bool may_stop = fault.may_stop || node == 3;
      CHECK(scene.Assess(node).safe() == may_stop);
      CHECK(CheckReplicaMayRestart(scene.metadata_nodes, node).ok() == may_stop);
      CHECK(CheckReplicaMayLeave(scene.metadata_nodes, node).ok() == may_stop);
      std::string warning;
      const bool may_revoke = CheckQuorumsWithout(scene.metadata_nodes, scene.state,
                                                  {{Role::kMetadata, node}}, &warning)
                                  .ok();
      CHECK(may_revoke == (fault.may_revoke || node == 3));
      CHECK((may_revoke && warning.empty()) == may_stop);
    }
  }
}

TEST_CASE("maintenance: a quorum needs a leader, links, and both sides of a joint configuration") {
  HostsScene scene;
  SECTION("no leader") {
    scene.leaders.erase(1);
    CHECK(scene.Blockers(1) == "There is no leader in metadata group 1.");
  }
  SECTION("the other two are connected only through this host") {
    scene.metadata_nodes[2].mutable_peers(0)->set_connected(false);
    scene.metadata_nodes[3].mutable_peers(1)->set_connected(false);
    CHECK(scene.Blockers(1) == "Metadata groups 0, 1 would have no quorum.");
  }
  SECTION("the outgoing voters include a lost node") {
    for (const NodeId id : {1, 2, 9}) scene.leaders[1].add_voters_outgoing(id);
    CHECK(scene.Blockers(1) == "Metadata group 1 would have no quorum.");
  }
}

TEST_CASE("maintenance: every placement group keeps a fragment to spare") {
  HostsScene scene(6);
  scene.Open(4);
  REQUIRE(scene.Assess(5).safe());
  SECTION("a third host is in maintenance") {
    scene.Open(6);
    CHECK_THAT(scene.Blockers(5), Contains("no redundancy left"));
  }
  SECTION("a node that the map calls up does not answer") {
    scene.data_nodes.erase(6);
    CHECK_THAT(scene.Blockers(5), Contains("no redundancy left"));
    scene.StopData(1);
    CHECK_THAT(scene.Blockers(5), Contains("unreadable"));
  }
  SECTION("nobody knows what two nodes have lost") {
    scene.unreconciled = {1};
    CHECK(scene.Assess(5).safe());
    scene.unreconciled = {1, 2};
    CHECK_THAT(scene.Blockers(5), Contains("Reconciliation has not finished"));
  }
  SECTION("a remaining disk is full") {
    HostsScene full(6);
    full.Data(1).set_full(true);
    CHECK_THAT(full.Blockers(5), Contains("no writes"));
  }
}

TEST_CASE("maintenance: a blob whose last copy is on the host keeps it running") {
  HostsScene scene;
  FakeMetadata client([](GroupId, const pb::Operation& operation, pb::OperationResult& result) {
    if (!operation.has_list_repairs()) return absl::OkStatus();
    auto* const repair = result.mutable_repairs()->add_repairs();
    *repair->mutable_id() = ToProto(BlobId::Make(1, 5, 1));
    repair->set_missing_mask(0b110);
    return absl::OkStatus();
  });
  const auto blockers = [&](NodeId host) {
    scene.facts = GatherMaintenanceFacts(client, scene, scene.Window(host)).value();
    return scene.Blockers(host);
  };
  CHECK_THAT(blockers(1), Contains("await repair would be unreadable"));
  CHECK(blockers(2).empty());
  scene.facts.backlog.more = true;
  CHECK_THAT(scene.Blockers(2), Contains("could not be checked"));
}

TEST_CASE("maintenance: One Zone file systems are named, and their outage needs consent") {
  HostsScene scene(6);
  scene.AddOneZonePool();
  CHECK(scene.Assess(4).safe());  // the pool has no file system
  scene.facts.one_zone = {{"az-1", {"fs-1"}}, {"az-2", {"fs-2"}}};
  CHECK(scene.Assess(5).one_zone.empty());
  CHECK_THAT(scene.Blockers(4), Contains("(fs-1) would accept no writes"));
  scene.StopData(1);
  const MaintenanceAssessment accepted = scene.Assess(4, /*accept_outage=*/true);
  CHECK(accepted.safe());
  REQUIRE(accepted.one_zone.size() == 1);
  CHECK(accepted.one_zone[0].access == MaintenanceAssessment::Access::kNone);
  CHECK_THAT(accepted.warnings.at(0), Contains("(fs-1) would be unreadable"));
}

TEST_CASE("maintenance: it warns if no front-end can take the addresses") {
  CHECK(HostsScene(6).Assess(1).warnings.empty());
  HostsScene scene;
  CHECK_THAT(scene.Assess(1).warnings.at(0), Contains("No other front-end"));
  scene.front_ends.mutable_front_ends(1)->add_standby_zones("az-1");
  CHECK(scene.Assess(1).warnings.empty());
}

TEST_CASE("maintenance: a host is found by name or address, also while it is not listed") {
  HostsScene scene;
  scene.Data(2).set_host("two");
  CHECK(scene.Window(2).host() == "two");
  CHECK(WindowFor(scene, "two")->metadata_nodes(0) == 2);
  CHECK(absl::IsNotFound(WindowFor(scene, "nobody").status()));

  pb::FrontEnd alone;
  alone.set_id(9);
  alone.set_host("gateway");
  alone.add_listen("0.0.0.0");
  *scene.front_ends.add_front_ends() = alone;
  const MaintenanceWindow window = *WindowFor(scene, "gateway");
  *scene.maintenance.add_windows() = window;
  scene.front_ends.mutable_front_ends()->RemoveLast();
  alone.set_id(10);
  CHECK(metadata::HasFrontEnd(*WindowFor(scene, "gateway"), alone));
  alone.set_host("another");
  CHECK_FALSE(metadata::HasFrontEnd(scene.maintenance, alone));
}

TEST_CASE("maintenance: leaders go to voters that are ready and stay") {
  HostsScene scene;
  const auto plan = [&] {
    return PlanEvacuation(scene.metadata_nodes, scene.leaders, scene.maintenance);
  };
  using Plan = std::map<GroupId, NodeId>;
  CHECK(plan().empty());
  scene.Open(1);
  CHECK(plan() == Plan{{0, 2}, {1, 3}});
  scene.Open(2);
  CHECK(plan() == Plan{{0, 3}, {1, 3}});
  scene.leaders[1].set_last_index(10'000);
  CHECK(plan() == Plan{{0, 3}, {1, 0}});
  scene.metadata_nodes.erase(3);
  CHECK(plan().empty());
}

TEST_CASE("maintenance: status does not advise replacing the host") {
  HostsScene scene;
  SECTION("its own window") { scene.Open(3); }
  SECTION("that of the cluster") { scene.maintenance.add_windows()->set_left_ms(1'000); }
  const MaintenanceWindow& window = scene.maintenance.windows(0);
  CHECK(JudgeCluster(scene).health == Health::kHealthy);
  CHECK(FindNodesStillAway(scene, window).empty());
  scene.StopLastHost();
  const ClusterVerdict verdict = JudgeCluster(scene);
  CHECK(verdict.health == Health::kDegraded);
  CHECK_THAT(verdict.next.command, Contains("maintenance end"));
  for (const HealthFinding& finding : verdict.findings) {
    CHECK_THAT(finding.remedy.command + finding.remedy.hint, !Contains("replace"));
  }
  CHECK(FindNodesStillAway(scene, window) ==
        std::vector<std::string>{"metadata node 3", "data node 3"});
}

TEST_CASE("maintenance: alerts are held back only for what it explains") {
  using Zones = std::map<std::string, bool>;
  HostsScene scene(6);
  const auto outage = [&] { return FindPlannedOutage(scene, JudgeCluster(scene)); };
  CHECK_FALSE(outage().of_cluster);
  scene.Open(6);
  scene.StopLastHost();
  CHECK(outage().of_cluster);
  Zones expected = {{"az-1", false}, {"az-2", false}, {"az-3", true}};
  CHECK(outage().by_zone == expected);
  SECTION("a node of another zone fails") { scene.StopData(4); }
  SECTION("another node of its zone fails") {
    scene.metadata_nodes.erase(3);
    expected["az-3"] = false;
  }
  SECTION("its zone's clients have no front-end") {
    scene.front_ends.mutable_front_ends()->DeleteSubrange(2, 1);
  }
  SECTION("a blob has no redundancy left") { scene.backlog.least_spare = 0; }
  SECTION("the cluster's state cannot be read") {
    scene.error = absl::UnavailableError("no quorum");
    expected.clear();
  }
  CHECK_FALSE(outage().of_cluster);
  CHECK(outage().by_zone == expected);
}

}  // namespace
}  // namespace openefs::control
