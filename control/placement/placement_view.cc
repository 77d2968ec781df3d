#include "control/placement/placement_view.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "common/host_port.h"
#include "datastore/client/placement.h"

namespace openefs::control {

std::string HostOf(const pb::DataNode& node) {
  return node.host().empty() ? absl::StrCat("data node ", node.node_id()) : node.host();
}

std::string MachineOf(const pb::DataNode& node) {
  return node.host().empty() && !node.address().empty() ? HostIn(node.address()) : HostOf(node);
}

bool Serves(const pb::DataNode& node, const Pool& pool) {
  const uint32_t classes = node.storage_classes();
  const bool of_class = classes == 0 || (classes >> static_cast<int>(pool.storage_class) & 1) != 0;
  return of_class && (pool.zone.empty() || pool.zone == node.az());
}

bool HasThreeZones(const pb::ClusterMap& map, const Pool& pool) {
  std::vector<const pb::DataNode*> nodes;
  for (const pb::DataNode& node : map.data_nodes()) nodes.push_back(&node);
  return PlacementView(nodes, {}, pool).has_three_zones();
}

bool HoldsData(pb::Code code, size_t place) {
  const datastore::CodeSpec* spec = datastore::FindCode(code);
  return spec != nullptr && place < static_cast<size_t>(spec->k);
}

std::vector<uint32_t> PlacementView::MembersToBe(const pb::PlacementGroup& group) {
  std::vector<uint32_t> members(group.node_ids().begin(), group.node_ids().end());
  const bool under_way = group.has_move() && group.move().step() != pb::PlaceMove::CLEANING;
  if (!under_way) return members;
  if (group.move().place() == members.size()) members.push_back(0);  // a short group grows
  members[group.move().place()] = group.move().to();
  return members;
}

PlacementView::PlacementView(const std::vector<const pb::DataNode*>& nodes,
                             const std::vector<const pb::PlacementGroup*>& groups, const Pool& pool)
    : is_regional_(pool.zone.empty()) {
  std::set<std::string> serving_zones;
  for (const pb::DataNode* node : nodes) {
    // A zone counts also if none of its nodes takes the class: the others must not get its places.
    if (!pool.zone.empty() && node->az() != pool.zone) continue;
    const int here = node->status() == pb::NODE_GONE ? 0 : 1;
    zones_[node->az()] += here;
    if (here == 0) continue;
    const auto capacity = static_cast<double>(node->capacity_bytes());
    nodes_[node->node_id()] = {node, Serves(*node, pool), capacity > 0 ? capacity : 1, 0, 0};
    if (Serves(*node, pool) && !node->draining()) serving_zones.insert(node->az());
  }
  has_three_zones_ = serving_zones.size() >= datastore::kAzs;
  for (const pb::PlacementGroup* group : groups) {
    const std::vector<uint32_t> members = MembersToBe(*group);
    for (size_t place = 0; place < members.size(); ++place) {
      Node* node = Find(members[place]);
      if (node == nullptr) continue;
      ++node->places;
      if (HoldsData(group->code(), place)) ++node->data_places;
    }
  }
}

PlacementView::Node* PlacementView::Find(uint32_t node_id) {
  const auto found = nodes_.find(node_id);
  return found == nodes_.end() ? nullptr : &found->second;
}

// No Regional code has fewer fragments than there are zones.
bool PlacementView::IsShort(const std::vector<uint32_t>& members) const {
  return is_regional_ && members.size() < datastore::kAzs;
}

// Whether the node is another disk of a host that the group is on. One without holders has no host.
bool PlacementView::MayShareHost(const pb::DataNode& node, const std::vector<uint32_t>& members,
                                 size_t place) const {
  std::set<std::string> hosts;
  for (size_t i = 0; i < members.size(); ++i) {
    if (i != place && members[i] == node.node_id()) return false;
    const auto holder = nodes_.find(members[i]);
    if (holder != nodes_.end()) hosts.insert(MachineOf(*holder->second.record));
  }
  return hosts.empty() || hosts.contains(MachineOf(node));
}

// Of `places` as many in each of the zones that have nodes that three zones make a code's promise
// true; with fewer there is none to keep, and an even spread is the best there is.
int PlacementView::MaxInZone(size_t places) const {
  const auto zones =
      std::count_if(zones_.begin(), zones_.end(), [](const auto& zone) { return zone.second > 0; });
  const size_t spread = std::clamp<size_t>(static_cast<size_t>(zones), 1, datastore::kAzs);
  return static_cast<int>((places + spread - 1) / spread);
}

int PlacementView::InZone(const std::string& az, const std::vector<uint32_t>& members,
                          size_t place) const {
  int count = 0;
  for (size_t i = 0; i < members.size(); ++i) {
    const auto holder = nodes_.find(members[i]);
    if (i != place && holder != nodes_.end() && holder->second.record->az() == az) ++count;
  }
  return count;
}

bool PlacementView::MayTake(const Node& node, const std::vector<uint32_t>& members,
                            size_t place) const {
  const pb::DataNode& record = *node.record;
  if (!node.of_pool) return false;
  if (record.status() != pb::NODE_UP || record.draining() || record.full()) return false;
  if (IsShort(members) && !has_three_zones_) return MayShareHost(record, members, place);
  for (size_t i = 0; i < members.size(); ++i) {
    const auto holder = nodes_.find(members[i]);
    if (i == place || holder == nodes_.end()) continue;
    if (HostOf(record) == HostOf(*holder->second.record)) return false;
  }
  return InZone(record.az(), members, place) < MaxInZone(members.size());
}

bool PlacementView::MayKeep(const std::vector<uint32_t>& members, size_t place) const {
  if (!nodes_.at(members[place]).of_pool) return false;
  if (IsShort(members)) return true;  // it gains its third copy first
  const pb::DataNode& holder = *nodes_.at(members[place]).record;
  int before_in_zone = 0;
  for (size_t i = 0; i < place; ++i) {
    const auto other = nodes_.find(members[i]);
    if (other == nodes_.end()) continue;
    if (HostOf(*other->second.record) == HostOf(holder)) return false;
    before_in_zone += other->second.record->az() == holder.az() ? 1 : 0;
  }
  return before_in_zone < MaxInZone(members.size());
}

PlacementView::Node* PlacementView::Choose(const std::vector<uint32_t>& members, size_t place,
                                           bool data) {
  const auto rank = [&](const Node& node) {
    const double data_load = data ? node.data_places / node.weight : 0;
    return std::make_tuple(InZone(node.record->az(), members, place), node.Load(1), data_load);
  };
  Node* best = nullptr;
  for (auto& [id, node] : nodes_) {
    if (!MayTake(node, members, place)) continue;
    if (best == nullptr || rank(node) < rank(*best)) best = &node;
  }
  return best;
}

std::string PlacementView::ZoneInNeed(const std::vector<uint32_t>& members, size_t place) const {
  std::string needy;
  int fewest = 0;
  for (const auto& [az, nodes] : zones_) {
    const int held = InZone(az, members, place);
    if (!needy.empty() && held >= fewest) continue;
    needy = az;
    fewest = held;
  }
  return needy;
}

}  // namespace openefs::control
