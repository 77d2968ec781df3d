#include "control/cluster/membership/data_node_admin.h"

#include <catch2/catch.hpp>

#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/placement/placement_plan.h"

namespace openefs::control {
namespace {

pb::ClusterMap Cluster(int per_zone) {
  pb::ClusterMap map;
  for (const char* zone : {"az-a", "az-b", "az-c"}) {
    for (int i = 0; i < per_zone; ++i) {
      pb::DataNode* node = map.add_data_nodes();
      node->set_node_id(static_cast<uint32_t>(map.data_nodes_size()));
      node->set_az(zone);
      node->set_host("host" + std::to_string(map.data_nodes_size()));
      node->set_status(pb::NODE_UP);
    }
  }
  const auto plan = PlanPlacementGroups({map.data_nodes().begin(), map.data_nodes().end()}, 16);
  REQUIRE(plan.ok());
  for (const pb::PlacementGroup& group : *plan) *map.add_placement_groups() = group;
  return map;
}

}  // namespace

TEST_CASE("a host may leave only if others can take what it has") {
  CHECK(MissingWithout(Cluster(1), {1}, 0) == "1 in az-a");
  CHECK(MissingWithout(Cluster(4), {1}, 0).empty());
  CHECK(MissingWithout(Cluster(1), {}, 0).empty());
}

TEST_CASE("a node is not empty while a place is on its way to it") {
  pb::ClusterMap map = Cluster(1);
  pb::PlaceMove* const move = map.mutable_placement_groups(0)->mutable_move();
  move->set_from(map.placement_groups(0).node_ids(0));
  move->set_to(4);
  move->set_step(pb::PlaceMove::COPYING);
  CHECK(PlacesOn(map, 4) == 0);
  CHECK(PlacesOnOrTo(map, 4) == 1);
}

TEST_CASE("a cluster without data lets everybody go") {
  pb::ClusterMap map = Cluster(1);
  map.clear_placement_groups();
  CHECK(MissingWithout(map, {1}, 0).empty());
}

}  // namespace openefs::control
