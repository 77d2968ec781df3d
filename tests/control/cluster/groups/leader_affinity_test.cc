// The nodes' hints, the affinity and the planner together, in virtual time.
#include "control/cluster/groups/leader_affinity.h"

#include <array>
#include <catch2/catch.hpp>
#include <random>

#include "metadata/service/leader_hints.h"

namespace openefs::control {
namespace {

// Node n is in zone "n". Node 1 leads at first.
struct ThreeZones {
  using Rates = std::array<int, 3>;  // requests a second from each zone to each group
  static constexpr int kRoundS = 2;

  explicit ThreeZones(GroupId groups = 1) {
    for (const NodeId id : {1, 2, 3}) {
      layout.nodes[id] = {std::to_string(id)};
      hints.try_emplace(id, &clock);
      statuses[id].set_node_id(id);
      statuses[id].set_az(std::to_string(id));
      for (const NodeId other : {1, 2, 3}) {
        auto* peer = statuses[id].add_peers();
        peer->set_node_id(other);
        peer->set_connected(true);
      }
    }
    for (GroupId id = 1; id <= groups; ++id) {
      GroupLayout::Group& group = layout.groups[id];
      group.record.set_id(id);
      group.leader = 1;
      group.successors = group.voters = {1, 2, 3};
      group.record.mutable_nodes()->Add(group.voters.begin(), group.voters.end());
    }
  }

  void Send(GroupId group, const Rates& rates) {
    request.set_group(group);
    if (from_clients) request.mutable_credentials();
    for (size_t zone = 0; zone < rates.size(); ++zone) {
      const tls::Identity identity{.az = std::to_string(zone + 1), .role = caller};
      for (int i = 0; i < rates.at(zone) * kRoundS; ++i)
        hints.at(leader(group)).CountRequest(identity, request);
    }
  }

  void Transfer(GroupId group, NodeId to, bool planned) {
    pb::MetadataAdminRequest::Transfer transfer;
    transfer.set_to(to);
    transfer.set_planned(planned);
    hints.at(leader(group)).NoteTransfer(group, transfer);
    if (transfers_succeed) leader(group) = to;
    ++transfers;
  }

  void Plan() {
    LeaderAffinity::Statuses reported = statuses;
    for (auto& [node, status] : reported) {
      for (const auto& [id, group] : layout.groups) {
        auto* view = status.add_groups();
        view->set_group(id);
        view->set_leader(group.leader);
        view->set_is_leader(group.leader == node);
      }
      hints.at(node).Report(&status);
    }
    GroupLayout observed = layout;
    affinity.Observe(reported, clock.MonotonicMs(), &observed);
    for (const auto& [id, to] : PlanLeaders(observed)) {
      affinity.NoteTransfer(observed.groups.at(id), to, clock.MonotonicMs());
      Transfer(id, to, true);
    }
  }

  // Returns the leader of group 1 afterwards.
  NodeId Run(int seconds, const Rates& rates) {
    for (; seconds > 0; seconds -= kRoundS) {
      for (const auto& [id, group] : layout.groups) Send(id, rates);
      clock.AdvanceMs(int64_t{kRoundS} * 1'000);
      Plan();
    }
    return leader(1);
  }

  NodeId& leader(GroupId group) { return layout.groups.at(group).leader; }
  std::set<NodeId> Leaders() { return {leader(1), leader(2), leader(3)}; }

  ManualClock clock;
  GroupLayout layout;
  LeaderAffinity::Statuses statuses;
  std::map<NodeId, metadata::LeaderHints> hints;
  LeaderAffinity affinity;
  pb::SegmentRequest request;
  Role caller = Role::kFrontend;
  bool from_clients = true;
  bool transfers_succeed = true;
  int transfers = 0;
};

constexpr ThreeZones::Rates kFromZone2 = {0, 20, 0};

TEST_CASE("affinity: the first group follows its clients within 20 s and stays") {
  ThreeZones zones;
  zones.Run(GENERATE(0, 20, 22, 24), {90, 0, 0});
  CHECK(zones.Run(20, {3, 14, 3}) == 2);
  zones.Run(600, kFromZone2);
  CHECK(zones.transfers == 1);
}

TEST_CASE("affinity: only steady client load from one zone moves a leader") {
  ThreeZones zones;
  SECTION("even load") {
    std::minstd_rand random(GENERATE(1U, 2U));
    const auto rate = [&] { return 5 + static_cast<int>(random() % 30); };
    for (int i = 0; i < 300; ++i) zones.Run(2, {rate(), rate(), rate()});
  }
  SECTION("a trickle") { zones.Run(600, {0, 5, 0}); }
  SECTION("a burst") {
    zones.Run(20, {});
    zones.Run(2, {0, 500, 0});
    zones.Run(60, {});
  }
  SECTION("jobs and relays") {
    zones.caller = GENERATE(Role::kControl, Role::kMetadata);
    zones.Run(60, kFromZone2);
  }
  SECTION("reads under leases") {
    zones.request.mutable_leased_read();
    zones.Run(60, kFromZone2);
  }
  SECTION("a front-end's own requests") {
    zones.from_clients = false;
    zones.Run(60, kFromZone2);
  }
  CHECK(zones.transfers == 0);
}

TEST_CASE("affinity: at most one transfer a minute is tried") {
  ThreeZones zones;
  zones.transfers_succeed = GENERATE(true, false);
  for (int i = 0; i < 15; ++i) {
    zones.Run(20, kFromZone2);
    zones.Run(20, {0, 0, 20});
  }
  CHECK(zones.transfers > 1);
  CHECK(zones.transfers <= 10);
}

TEST_CASE("affinity: an operator's choice holds for ten minutes, also against balancing") {
  ThreeZones zones(3);
  const NodeId chosen = GENERATE(1, 3);
  for (const GroupId group : {1, 2, 3}) zones.Transfer(group, chosen, false);
  zones.Run(590, kFromZone2);
  CHECK(zones.Leaders() == std::set<NodeId>{chosen});
  CHECK(zones.Run(20, kFromZone2) == 2);
}

TEST_CASE("affinity: leadership returns only a minute after a restart or a fault") {
  ThreeZones zones;
  SECTION("a restart between two surveys") {
    REQUIRE(zones.Run(200, kFromZone2) == 2);
    zones.leader(1) = 1;
  }
  SECTION("a sick disk") {
    zones.layout.nodes[2].state = GroupLayout::Node::State::kTakesNothing;
    CHECK(zones.Run(200, kFromZone2) == 1);
    zones.layout.nodes[2].state = GroupLayout::Node::State::kUp;
  }
  SECTION("a relayed link") {
    zones.statuses[3].add_relayed_links()->set_to("metadata 2 of 2");
    CHECK(zones.Run(200, kFromZone2) == 1);
    zones.statuses[3].clear_relayed_links();
  }
  CHECK(zones.Run(56, kFromZone2) == 1);
  CHECK(zones.Run(10, kFromZone2) == 2);
}

TEST_CASE("affinity: a successor must be current and reach the voters that the leader reaches") {
  ThreeZones zones;
  SECTION("a broken link, and then a dead third node") {
    zones.statuses[2].mutable_peers(2)->set_connected(false);
    CHECK(zones.Run(200, kFromZone2) == 1);
    zones.statuses[1].mutable_peers(2)->set_connected(false);
  }
  SECTION("a lagging replica") {
    zones.layout.groups[1].successors.erase(2);
    CHECK(zones.Run(200, kFromZone2) == 1);
    zones.layout.groups[1].successors.insert(2);
  }
  CHECK(zones.Run(2, kFromZone2) == 2);
}

TEST_CASE("affinity: balancing leaves leaders near their clients while that helps") {
  ThreeZones zones(3);
  zones.Run(20, kFromZone2);
  REQUIRE(zones.Leaders() == std::set<NodeId>{2});
  zones.transfers = 0;
  zones.Run(300, {});
  zones.Run(100, {4, 11, 5});
  CHECK(zones.transfers == 0);
  SECTION("the clients spread") { zones.Run(20, {9, 9, 9}); }
  SECTION("the clients leave") { zones.Run(620, {}); }
  SECTION("the node is saturated") {
    for (auto& [id, group] : zones.layout.groups) group.segments_per_second = 20'000;
    zones.Run(600, kFromZone2);
  }
  CHECK(zones.Leaders().size() == 3);
  CHECK(zones.transfers == 2);
}

}  // namespace
}  // namespace openefs::control
