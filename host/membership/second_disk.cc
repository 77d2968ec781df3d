#include "host/membership/second_disk.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/cluster/membership/data_node_admin.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/core/records/system_client.h"
#include "host/connection/cluster_connection.h"

namespace openefs {

SecondDiskUse ChooseSecondDiskUse(const pb::ClusterMap& map, NodeId first_disk,
                                  uint64_t capacity_bytes) {
  const pb::DataNode* const first = control::FindDataNode(map, first_disk);
  const auto is_only_there = [first_disk](const pb::PlacementGroup& group) {
    return group.node_ids_size() == 1 && group.node_ids(0) == first_disk && !group.has_move();
  };
  if (first == nullptr || map.placement_groups().empty() ||
      !std::ranges::all_of(map.placement_groups(), is_only_there))
    return SecondDiskUse::kAsAnyOther;
  const bool is_larger = capacity_bytes - capacity_bytes / 5 > first->capacity_bytes();
  return first->draining() || (is_larger && (first->low_space() || first->full()))
             ? SecondDiskUse::kReplacesFirst
             : SecondDiskUse::kSecondCopy;
}

absl::Status PrepareSecondDisk(const HostOptions& options, const std::vector<HostRole>& roles,
                               Remarks& remarks) {
  std::vector<const HostRole*> old_disks;
  std::vector<const HostRole*> new_disks;
  for (const HostRole& role : roles) {
    if (role.config.role == Role::kDataNode)
      (role.written ? old_disks : new_disks).push_back(&role);
  }
  // A host whose metadata node is away is no single host that serves.
  const HostRole* const metadata = FindHostRole(roles, Role::kMetadata);
  if (old_disks.size() != 1 || new_disks.size() != 1 || metadata == nullptr || !metadata->written)
    return absl::OkStatus();
  const RoleConfig& disk = new_disks.front()->config;
  if (!disk.storage_classes.empty() && std::ranges::count(disk.storage_classes, "standard") == 0)
    return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(
      const ClusterConnection cluster,
      ConnectToCluster({.config = SpeakerConfig(options.config_dir, *metadata)}));
  OPENEFS_ASSIGN_OR_RETURN(const pb::ClusterState state, control::GetClusterState(*cluster.client));
  std::error_code unknown;
  const uint64_t capacity =
      std::filesystem::space(std::filesystem::path(disk.data_dir).parent_path(), unknown).capacity;
  const NodeId first = old_disks.front()->config.node_id;
  const SecondDiskUse use = ChooseSecondDiskUse(state.map(), first, unknown ? 0 : capacity);
  if (use == SecondDiskUse::kSecondCopy) {
    remarks.Note(
        "The second disk holds a second copy of all data, and adds no room. A third one does.");
  } else if (use == SecondDiskUse::kReplacesFirst) {
    OPENEFS_RETURN_IF_ERROR(control::SetDraining(*cluster.client, first, true));
    remarks.Note(absl::StrCat("Data node ", first,
                              " gives its data to the new disk, which adds room. The data keeps "
                              "one copy until you add another disk."));
  }
  return absl::OkStatus();
}

}  // namespace openefs
