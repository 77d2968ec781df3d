// How much file data fits on the data disks, with full redundancy. Status and `df` share it.
#pragma once

#include <map>
#include <vector>

#include "common/ids.h"
#include "proto/cluster.pb.h"

namespace openefs::metadata {

using DiskRooms = std::map<NodeId, pb::DiskRoom>;

// Of a pb::DataNodeStatus.
template <typename Status>
pb::DiskRoom RoomOf(const Status& node) {
  const uint64_t reserve = node.reserve_bytes();
  const auto above_reserve = [&](uint64_t bytes) { return bytes > reserve ? bytes - reserve : 0; };
  pb::DiskRoom room;
  room.set_writable_bytes(node.full() ? 0 : above_reserve(node.free_bytes()));
  room.set_total_bytes(above_reserve(node.capacity_bytes()));
  room.set_volume_id(node.volume_id());
  return room;
}

// One for each pool with a known room, as if no other pool were written. Nodes that are down or
// have no known room limit nothing. Pure.
std::vector<pb::UsableSpace> UsableSpaceOf(const pb::ClusterMap& map, const DiskRooms& rooms);

}  // namespace openefs::metadata
