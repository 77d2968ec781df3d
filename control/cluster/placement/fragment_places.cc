#include "control/cluster/placement/fragment_places.h"

#include <algorithm>
#include <utility>

namespace openefs::control {
namespace {

// The system group lists records by id. A map that was put together elsewhere may not.
template <typename Record>
const Record* FindById(const google::protobuf::RepeatedPtrField<Record>& records, uint32_t id,
                       uint32_t (Record::*id_of)() const) {
  auto found = std::partition_point(records.begin(), records.end(),
                                    [&](const Record& record) { return (record.*id_of)() < id; });
  if (found == records.end() || (*found.*id_of)() != id)
    found = std::ranges::find(records, id, id_of);
  return found == records.end() ? nullptr : &*found;
}

}  // namespace

std::vector<FragmentPlace> PlacesOf(const pb::PlacementGroup& group) {
  std::vector<FragmentPlace> places;
  for (int i = 0; i < group.node_ids_size(); ++i) {
    if (group.node_ids(i) == 0) continue;
    places.push_back({group.node_ids(i), static_cast<uint32_t>(i), FragmentPlace::kHolds});
  }
  if (!group.has_move()) return places;
  const pb::PlaceMove& move = group.move();
  if (move.step() == pb::PlaceMove::CLEANING) {
    places.push_back({move.from(), move.place(), FragmentPlace::kLeaves});
  } else {
    places.push_back({move.to(), move.place(), FragmentPlace::kTakes});
  }
  return places;
}

const pb::PlacementGroup* FindPlacementGroup(const pb::ClusterMap& map, uint32_t id) {
  return FindById(map.placement_groups(), id, &pb::PlacementGroup::id);
}

const pb::DataNode* FindDataNode(const pb::ClusterMap& map, NodeId id) {
  return FindById(map.data_nodes(), id, &pb::DataNode::node_id);
}

bool IsUp(const pb::ClusterMap& map, NodeId id) {
  const pb::DataNode* node = FindDataNode(map, id);
  return node != nullptr && node->status() == pb::NODE_UP;
}

uint32_t PlacesOn(const pb::ClusterMap& map, NodeId node) {
  uint32_t places = 0;
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    const std::vector<FragmentPlace> of_group = PlacesOf(group);
    places += std::any_of(of_group.begin(), of_group.end(), [node](const auto& place) {
      return place.node == node && place.role != FragmentPlace::kTakes;
    });
  }
  return places;
}

uint32_t PlacesOnOrTo(const pb::ClusterMap& map, NodeId node) {
  return static_cast<uint32_t>(std::ranges::count_if(map.placement_groups(), [node](auto& group) {
    return std::ranges::count(PlacesOf(group), node, &FragmentPlace::node) > 0;
  }));
}

int PlacesUp(const pb::ClusterMap& map, const pb::PlacementGroup& group) {
  const std::vector<FragmentPlace> places = PlacesOf(group);
  return static_cast<int>(std::count_if(places.begin(), places.end(), [&](const auto& place) {
    const pb::DataNode* const node = FindDataNode(map, place.node);
    if (place.role != FragmentPlace::kHolds || node == nullptr) return false;
    return node->status() == pb::NODE_UP || (node->up_in_own_zone() && !group.zone().empty());
  }));
}

uint32_t PlacesUnderWay(const pb::ClusterMap& map) {
  uint32_t places = 0;
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    const auto& holders = group.node_ids();
    const auto lost = std::count(holders.begin(), holders.end(), uint32_t{0});
    const bool filling = group.has_move() && group.move().from() == 0 &&
                         std::cmp_less(group.move().place(), holders.size());
    places += static_cast<uint32_t>(lost);
    if (group.has_move() && !filling) ++places;
  }
  return places;
}

}  // namespace openefs::control
