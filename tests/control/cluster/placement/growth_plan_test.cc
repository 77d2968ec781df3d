// The placement groups of a cluster that begins on one host, and the moves by which they spread.
#include <catch2/catch.hpp>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "control/cluster/placement/growth.h"
#include "control/cluster/placement/placement_plan.h"
#include "control/health/status/rebalancing.h"

namespace openefs::control {
namespace {

struct GrowingCluster {
  explicit GrowingCluster(int disks) {
    for (int i = 0; i < disks; ++i) AddDisk("first", "az-a");
    Define(Pool(), /*one_host=*/true);
  }

  pb::DataNode& AddDisk(const std::string& host, const std::string& zone) {
    pb::DataNode& node = *map.add_data_nodes();
    node.set_node_id(static_cast<uint32_t>(map.data_nodes_size()));
    node.set_host(host);
    node.set_az(zone);
    return node;
  }
  void AddZones() {
    AddDisk("second", "az-b");
    AddDisk("third", "az-c");
  }
  pb::DataNode& Disk(uint32_t id) { return *map.mutable_data_nodes(static_cast<int>(id) - 1); }

  void Define(const Pool& pool, bool one_host = false) {
    const auto plan = PlanMissingGroups(map, pool, one_host);
    REQUIRE(plan.ok());
    for (const pb::PlacementGroup& group : *plan) *map.add_placement_groups() = group;
  }

  MovePlan Plan() const { return PlanMoves(map, {.now_ms = 2 * kUsualRebuildAfterMs}); }

  // Carries out the plans as if every move succeeded at once, and counts the moves.
  size_t Settle() {
    size_t moves = 0;
    for (MovePlan plan = Plan(); !plan.moves.empty(); plan = Plan()) {
      for (const pb::BeginMoves::Move& move : plan.moves) {
        pb::PlacementGroup& group = *std::ranges::find(
            *map.mutable_placement_groups(), move.placement_group(), &pb::PlacementGroup::id);
        const auto place = static_cast<int>(move.place());
        if (place == group.node_ids_size()) group.add_node_ids(0);
        group.set_node_ids(place, move.to());
      }
      moves += plan.moves.size();
      REQUIRE(moves < 4 * kPlacementGroups);
    }
    return moves;
  }

  // The different sets of nodes that groups have, such as "1,2 1,3".
  std::string Layouts() const {
    std::set<std::string> layouts;
    for (const pb::PlacementGroup& group : map.placement_groups()) {
      const std::multiset<uint32_t> nodes(group.node_ids().begin(), group.node_ids().end());
      layouts.insert(absl::StrJoin(nodes, ","));
    }
    return absl::StrJoin(layouts, " ");
  }

  bool Rests() const {
    const MovePlan plan = Plan();
    return plan.moves.empty() && plan.places_waiting == 0 && plan.nodes_needed.empty();
  }

  pb::ClusterMap map;
};

TEST_CASE("one host keeps one copy on one disk, and two on more") {
  CHECK(GrowingCluster(1).Layouts() == "1");
  CHECK(GrowingCluster(2).Layouts() == "1,2");
  CHECK(GrowingCluster(3).Layouts() == "1,2 1,3 2,3");
  for (const int disks : {1, 2, 3, 4}) {
    const GrowingCluster cluster(disks);
    CHECK(cluster.Rests());
    CHECK(NeedsFirstHost(cluster.map));
    CHECK(FindWiderCodes(cluster.map).empty());
  }
}

TEST_CASE("one host mirrors to its second disk, and shares the load with its third") {
  GrowingCluster cluster(1);
  cluster.AddDisk("first", "az-a");
  CHECK(cluster.Settle() == kPlacementGroups);
  CHECK(cluster.Layouts() == "1,2");
  cluster.AddDisk("first", "az-a");
  cluster.Settle();
  CHECK_THAT(cluster.Layouts(), Catch::Contains("1,3") && Catch::Contains("2,3"));
}

// A host with a data node for each of `disks`, such as {"sda", "sda"} for two partitions.
GrowingCluster OnDisks(const std::vector<std::string>& disks, bool knew_them) {
  GrowingCluster cluster(static_cast<int>(disks.size()));
  for (uint32_t id = 1; id <= disks.size(); ++id) cluster.Disk(id).add_disks(disks[id - 1]);
  if (!knew_them) return cluster;
  cluster.map.clear_placement_groups();
  cluster.Define(Pool(), /*one_host=*/true);
  return cluster;
}

TEST_CASE("one host keeps its two copies on different physical disks") {
  const bool is_upgraded = GENERATE(false, true);
  GrowingCluster cluster = OnDisks({"sda", "sda", "sdb"}, /*knew_them=*/!is_upgraded);
  CHECK((cluster.Settle() > 0) == is_upgraded);
  CHECK(cluster.Layouts() == "1,3 2,3");
  CHECK(cluster.Rests());

  cluster.Disk(3).set_full(true);
  CHECK(cluster.Rests());
  cluster.Disk(3).set_full(false);
  cluster.Disk(1).set_status(pb::NODE_DOWN);
  cluster.Settle();
  CHECK(cluster.Layouts() == "2,3");
}

TEST_CASE("partitions of the only disk keep two copies, until another disk comes") {
  GrowingCluster cluster = OnDisks({"sda", "sda"}, /*knew_them=*/true);
  CHECK(cluster.Layouts() == "1,2");
  CHECK(cluster.Rests());
  cluster.AddDisk("second", "az-b").add_disks("sdb");
  CHECK(cluster.Rests());
  cluster.AddDisk("first", "az-a").add_disks("sdb");
  cluster.Settle();
  CHECK(cluster.Layouts() == "1,4 2,4");
  CHECK(cluster.Rests());
}

TEST_CASE("disks at one loopback address are one host's") {
  GrowingCluster cluster(1);
  cluster.Disk(1).clear_host();
  cluster.Disk(1).set_address("127.0.0.1:7002");
  cluster.AddDisk("", "az-a").set_address("127.0.0.1:7003");
  cluster.Settle();
  CHECK(cluster.Layouts() == "1,2");
  cluster.AddZones();
  cluster.map.mutable_placement_groups(0)->add_node_ids(3);
  CHECK(IsUnspread(cluster.map, cluster.map.placement_groups(0)));
}

TEST_CASE("one host rebuilds a dead disk on its other disks, or asks for one") {
  GrowingCluster cluster(2);
  cluster.AddDisk("second", "az-b");
  cluster.Disk(1).set_status(pb::NODE_DOWN);
  CHECK(cluster.Plan().moves.empty());
  CHECK_FALSE(cluster.Plan().nodes_needed.empty());
  cluster.AddDisk("first", "az-a");
  cluster.Settle();
  CHECK(cluster.Layouts() == "2,4");
}

TEST_CASE("data stays on the first host until there are three zones") {
  GrowingCluster cluster(GENERATE(1, 2));
  const std::string before = cluster.Layouts();
  for (const char* host : {"a2", "a3", "a4"}) cluster.AddDisk(host, "az-a");
  for (const char* host : {"b1", "b2", "b3"}) cluster.AddDisk(host, "az-b");
  cluster.AddDisk("leaving", "az-c").set_draining(true);
  cluster.Define({StorageClass::kArchive});
  CHECK(cluster.Rests());
  CHECK(cluster.Layouts() == before);
  CHECK(FindWiderCodes(cluster.map).empty());
}

TEST_CASE("three zones get a copy each, of all classes, and no blob is copied more than twice") {
  const auto [disks, layouts] = GENERATE(
      table<int, std::string>({{1, "1,2,3"}, {2, "1,3,4 2,3,4"}, {3, "1,4,5 2,4,5 3,4,5"}}));
  GrowingCluster cluster(disks);
  cluster.Define({StorageClass::kInfrequentAccess});
  cluster.AddZones();
  const size_t copies = 2 * (kPlacementGroups + kPoolGroups);
  CHECK(CountSlotsToMove(cluster.map, 0) >= copies);
  // The first host may even out its own disks afterwards.
  CHECK(cluster.Settle() <= copies + (disks > 2 ? copies / 20 : 0));
  CHECK(cluster.Layouts() == layouts);
  CHECK(CountUnspreadGroups(cluster.map).empty());
  CHECK(cluster.Rests());
}

TEST_CASE("growth waits for a zone that is full, and a group with a move is not spread yet") {
  GrowingCluster cluster(1);
  cluster.AddZones();
  cluster.Disk(3).set_full(true);
  cluster.Settle();
  CHECK(cluster.Layouts() == "1,2");
  CHECK(cluster.Plan().places_waiting == kPlacementGroups);
  pb::PlacementGroup& group = *cluster.map.mutable_placement_groups(0);
  group.mutable_move()->set_place(2);
  group.mutable_move()->set_to(3);
  group.mutable_move()->set_step(pb::PlaceMove::COPYING);
  CHECK(cluster.Plan().give_up.empty());
  CHECK(IsUnspread(cluster.map, group));
}

TEST_CASE("a class that the new zones do not take stays on the first host") {
  GrowingCluster cluster(1);
  cluster.Define({StorageClass::kArchive});
  cluster.AddZones();
  cluster.Disk(3).set_storage_classes(1);
  cluster.Settle();
  CHECK(CountUnspreadGroups(cluster.map) ==
        std::map<Pool, int>{{Pool{StorageClass::kArchive}, kPoolGroups}});
}

TEST_CASE("One Zone needs two hosts, also in a cluster of one") {
  GrowingCluster cluster(2);
  const Pool pool{.zone = "az-a"};
  CHECK_THAT(std::string(CodeOfPool(cluster.map, pool).status().message()),
             Catch::Contains("separate hosts"));
  cluster.AddDisk("second", "az-a");
  CHECK(*CodeOfPool(cluster.map, pool) == pb::RS_1_1);
}

}  // namespace
}  // namespace openefs::control
