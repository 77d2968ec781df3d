#include "host/membership/second_disk.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/cluster/membership/data_node_admin.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/core/records/system_client.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {

absl::Status PlanSecondDisk(const HostOptions& options, const std::vector<HostRole>& roles,
                            const HostRole& new_disk) {
  const auto is_other_disk = [&new_disk](const HostRole& role) {
    return role.config.role == Role::kDataNode && role.name != new_disk.name;
  };
  const std::vector<std::string>& classes = new_disk.config.storage_classes;
  if (std::ranges::count_if(roles, is_other_disk) != 1 ||
      FindHostRole(roles, Role::kMetadata) == nullptr ||
      (!classes.empty() && std::ranges::count(classes, "standard") == 0))
    return absl::OkStatus();
  const NodeId first_id = std::ranges::find_if(roles, is_other_disk)->config.node_id;
  OPENEFS_ASSIGN_OR_RETURN(
      const ClusterConnection cluster,
      ConnectToCluster({.config = SpeakerConfig(options.config_dir, new_disk)}));
  OPENEFS_ASSIGN_OR_RETURN(const pb::ClusterState state, control::GetClusterState(*cluster.client));
  const pb::DataNode* const first = control::FindDataNode(state.map(), first_id);
  const auto is_only_there = [first_id](const pb::PlacementGroup& group) {
    return group.node_ids_size() == 1 && group.node_ids(0) == first_id && !group.has_move();
  };
  if (first == nullptr || state.map().placement_groups().empty() ||
      !std::ranges::all_of(state.map().placement_groups(), is_only_there))
    return absl::OkStatus();
  std::error_code unknown;
  const std::filesystem::path mount_point =
      std::filesystem::path(new_disk.config.data_dir).parent_path();
  const uint64_t capacity = std::filesystem::space(mount_point, unknown).capacity;
  const bool is_larger = !unknown && capacity - capacity / 5 > first->capacity_bytes();
  if (!first->draining() && !(is_larger && (first->low_space() || first->full()))) {
    std::fputs(
        "The second disk holds a second copy of all data, and adds no room. A third one does.\n",
        stderr);
    return absl::OkStatus();
  }
  OPENEFS_RETURN_IF_ERROR(control::SetDraining(*cluster.client, first_id, true));
  std::fprintf(stderr,
               "Data node %u gives its data to the new disk, which adds room. The data keeps one "
               "copy until you add another disk.\n",
               first_id);
  return absl::OkStatus();
}

}  // namespace openefs::cli
