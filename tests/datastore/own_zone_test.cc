// Data nodes that only their own zone reaches.
#include <catch2/catch.hpp>

#include "datastore/client/placement.h"

namespace openefs::datastore {
namespace {

TEST_CASE("a node that is up in its own zone serves only One Zone groups") {
  pb::ClusterMap map;
  pb::PlacementGroup* const regional = map.add_placement_groups();
  regional->set_id(1);
  regional->set_code(pb::RS_3_3);
  pb::PlacementGroup* const local = map.add_placement_groups();
  local->set_id(MakePlacementGroupId(StorageClass::kStandard, true, 1));
  local->set_code(pb::RS_1_1);
  local->set_zone("2");
  for (NodeId id = 1; id <= 6; ++id) {
    pb::DataNode* const node = map.add_data_nodes();
    node->set_node_id(id);
    node->set_az(std::to_string((id - 1) / 2));
    regional->add_node_ids(id);
    if (node->az() != local->zone()) continue;
    local->add_node_ids(id);
    node->set_status(pb::NODE_DOWN);
    node->set_up_in_own_zone(true);
  }
  const auto unconnected = [](const pb::DataNode& node) {
    return MakeDirectDataNodeClient(nullptr, node.store_id());
  };
  Placement::Connections connections;
  const Placement placement(map, unconnected, &connections);
  CHECK(placement.Find(1)->up_mask == 0b001111);
  CHECK(placement.Find(1)->Takes());
  CHECK(placement.Find(static_cast<uint16_t>(local->id()))->AllUp());
}

}  // namespace
}  // namespace openefs::datastore
