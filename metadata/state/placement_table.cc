#include "metadata/state/placement_table.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {
namespace {

// False: nothing of the group was on the node or on its way there.
bool Forget(uint32_t node_id, pb::PlacementGroup* group) {
  bool changed = false;
  for (uint32_t& holder : *group->mutable_node_ids()) {
    if (holder != node_id) continue;
    holder = 0;
    changed = true;
  }
  if (!group->has_move()) return changed;
  pb::PlaceMove& move = *group->mutable_move();
  if (move.from() == node_id) {
    move.set_from(0);
    changed = true;
    if (move.step() == pb::PlaceMove::CLEANING) group->clear_move();
  } else if (move.to() == node_id) {
    group->clear_move();
    changed = true;
  }
  return changed;
}

}  // namespace

std::optional<pb::PlacementGroup> FindPlacementGroup(const Transaction& txn, uint32_t id) {
  pb::PlacementGroup group;
  if (!txn.GetRecord(keys::PlacementGroup(id), &group)) return std::nullopt;
  return group;
}

void StoreChangedMembers(Transaction& txn, pb::PlacementGroup group) {
  group.set_membership(group.membership() + 1);
  txn.PutRecord(keys::PlacementGroup(group.id()), group);
}

void RenewMemberships(Transaction& txn, uint32_t node_id) {
  for (const pb::PlacementGroup& group : AllPlacementGroups(txn)) {
    if (pb::PlacementGroup without = group; Forget(node_id, &without))
      StoreChangedMembers(txn, group);
  }
}

bool HasPlaces(const Transaction& txn, uint32_t node_id) {
  std::vector<pb::PlacementGroup> groups = AllPlacementGroups(txn);
  return std::any_of(groups.begin(), groups.end(),
                     [node_id](pb::PlacementGroup& group) { return Forget(node_id, &group); });
}

bool LoseAllPlaces(Transaction& txn, uint32_t node_id, bool accept_loss) {
  std::set<uint32_t> up;
  for (const pb::DataNode& node : AllNodes(txn)) {
    if (node.status() == pb::NODE_UP) up.insert(node.node_id());
  }
  std::vector<pb::PlacementGroup> changed;
  for (pb::PlacementGroup& group : AllPlacementGroups(txn)) {
    if (!Forget(node_id, &group)) continue;
    const auto held = std::count_if(group.node_ids().begin(), group.node_ids().end(),
                                    [&up](uint32_t id) { return up.contains(id); });
    if (held < ShapeOf(group.code()).to_read && !accept_loss) return false;
    changed.push_back(std::move(group));
  }
  for (pb::PlacementGroup& group : changed) StoreChangedMembers(txn, std::move(group));
  return true;
}

}  // namespace openefs::metadata
