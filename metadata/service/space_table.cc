#include "metadata/service/space_table.h"

#include <algorithm>
#include <utility>

#include "metadata/state/cluster_table.h"

namespace openefs::metadata {
namespace {

// A new leader has heard every data node by then.
constexpr int64_t kSpaceUpdateMs = 2'000;
// An update reads every placement group, so a large cluster has fewer.
constexpr int64_t kSpaceUpdateMsPerGroup = 2;

}  // namespace

void SpaceTable::Reset(int64_t now_ms) {
  MutexLock lock(mu_);
  due_ms_ = now_ms + kSpaceUpdateMs;
  rooms_.clear();
  spaces_.clear();
}

void SpaceTable::Hear(const pb::DataNodeHeartbeat& heartbeat) {
  if (!heartbeat.has_room()) return;
  MutexLock lock(mu_);
  rooms_[heartbeat.node_id()] = heartbeat.room();
}

void SpaceTable::Update(const Transaction& txn, int64_t now_ms) {
  DiskRooms rooms;
  {
    MutexLock lock(mu_);
    if (now_ms < due_ms_ || rooms_.empty()) return;
    rooms = rooms_;
  }
  pb::ClusterMap map;
  for (pb::DataNode& node : AllNodes(txn)) *map.add_data_nodes() = std::move(node);
  std::vector<pb::PlacementGroup> groups = AllPlacementGroups(txn);
  for (pb::PlacementGroup& group : groups) {
    // Clients write to no other class.
    if (ClassOfPlacementGroup(group.id()) == StorageClass::kStandard)
      *map.add_placement_groups() = std::move(group);
  }
  std::vector<pb::UsableSpace> spaces = UsableSpaceOf(map, rooms);
  MutexLock lock(mu_);
  spaces_ = std::move(spaces);
  due_ms_ = now_ms + std::max(kSpaceUpdateMs, std::ssize(groups) * kSpaceUpdateMsPerGroup);
}

void SpaceTable::AddTo(pb::FrontEndsResult* answer) const {
  MutexLock lock(mu_);
  answer->mutable_usable_space()->Add(spaces_.begin(), spaces_.end());
}

}  // namespace openefs::metadata
