#include "control/health/status/disks.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/cold_bucket.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/core/records/draft.h"
#include "control/health/status/sick_parts.h"
#include "metadata/contract/usable_space.h"
#include "proto/enrolment.pb.h"
#include "proto/enrolment_keys.h"

namespace openefs::control {
namespace {

std::string ReportedDirectory(const Observation& seen, calls::NodeName node) {
  const auto in = [&](const auto& answers) {
    return answers.contains(node.second) ? answers.at(node.second).directory() : "";
  };
  return node.first == Role::kMetadata   ? in(seen.metadata_nodes)
         : node.first == Role::kDataNode ? in(seen.data_nodes)
                                         : "";
}

template <typename Status>
void MeasureDisk(const Status& status, ClusterDisk& disk) {
  if (status.capacity_bytes() == 0) return;
  disk.volume_id = status.volume_id();
  disk.disks.assign(status.disks().begin(), status.disks().end());
  disk.total_bytes = status.capacity_bytes();
  const uint64_t used = disk.total_bytes - std::min(disk.total_bytes, status.free_bytes());
  const uint64_t most = disk.total_bytes - std::min(disk.total_bytes, status.reserve_bytes());
  disk.used_percent = status.full() || used >= most ? 100 : static_cast<int>(100 * used / most);
}

void JudgeMetadataDisk(const Observation& seen, ClusterDisk& disk) {
  const auto found = seen.metadata_nodes.find(disk.node.second);
  disk.state = "down";
  if (found == seen.metadata_nodes.end()) return;
  const pb::MetadataNodeStatus& node = found->second;
  MeasureDisk(node, disk);
  const auto is_intact = [](const auto& replica) { return replica.rebuild().empty(); };
  disk.is_usable = node.failure().empty() && node.sick_disk().empty();
  disk.state = !node.failure().empty()                          ? "out of service"
               : !node.sick_disk().empty()                      ? "sick"
               : node.full()                                    ? "full"
               : !node.formed()                                 ? "empty"
               : !std::ranges::all_of(node.groups(), is_intact) ? "rebuilding"
                                                                : "ok";
}

// For each data node to which slots move, what it does.
std::map<NodeId, std::string> DescribeReceivers(const Observation& seen) {
  const Rebalancing& all = seen.rebalancing;
  const uint64_t done = all.slots == 0 ? 0 : 100 * (all.slots - all.slots_left) / all.slots;
  std::map<NodeId, bool> rebuilds;
  for (const pb::PlacementGroup& group : seen.state.map().placement_groups()) {
    if (group.has_move())
      rebuilds[group.move().to()] |= !IsUp(seen.state.map(), group.move().from());
  }
  std::map<NodeId, std::string> texts;
  for (const auto& [id, is_rebuild] : rebuilds)
    texts[id] = absl::StrCat(is_rebuild ? "rebuilding, " : "rebalancing, ", done, "% done");
  return texts;
}

void JudgeDataDisk(const Observation& seen, bool is_sick, const std::string& receiving,
                   ClusterDisk& disk) {
  const pb::DataNode& node = *FindDataNode(seen.state.map(), disk.node.second);
  const auto found = seen.data_nodes.find(disk.node.second);
  const bool is_missing = found != seen.data_nodes.end() && found->second.directory_missing();
  if (found != seen.data_nodes.end() && !is_missing) MeasureDisk(found->second, disk);
  disk.is_usable = node.status() == pb::NODE_UP && !is_sick && !is_missing;
  disk.state = !node.offered_store_id().empty() ? "empty or different"
               : is_sick                        ? "sick"
               : node.status() != pb::NODE_UP   ? "down"
               : found == seen.data_nodes.end() ? "unknown"
               : is_missing                     ? "missing"
               : node.full()                    ? "full"
               : node.draining()                ? "draining"
               : !receiving.empty()             ? receiving
                                                : "ok";
}

}  // namespace

std::string ClusterDisk::Name() const {
  return host + ":" + (path.empty() ? calls::FormatNodeName(node) : path);
}

std::vector<ClusterDisk> DisksOf(const Observation& seen) {
  const SickParts sick(seen.metadata_nodes);
  std::map<NodeId, std::string> receivers = DescribeReceivers(seen);
  std::vector<ClusterDisk> disks;
  for (const ClusterHost& host : HostsOf(seen)) {
    const auto add = [&](calls::NodeName node) -> ClusterDisk& {
      return disks.emplace_back(ClusterDisk{node, host.name, DiskPathOf(seen, node)});
    };
    for (const NodeId id : host.data_nodes) {
      JudgeDataDisk(seen, sick.disks().contains({Role::kDataNode, id}), receivers[id],
                    add({Role::kDataNode, id}));
    }
    for (const NodeId id : host.metadata_nodes) JudgeMetadataDisk(seen, add({Role::kMetadata, id}));
  }
  for (ClusterDisk& disk : disks) {
    if (disk.state == "ok" && disk.used_percent >= kFillingPercent) disk.state = "filling";
  }
  return disks;
}

std::vector<ClusterDisk> VolumesOf(const Observation& seen) {
  std::vector<ClusterDisk> volumes;
  std::set<std::pair<std::string, uint64_t>> known;
  for (ClusterDisk& disk : DisksOf(seen)) {
    if (disk.volume_id == 0 || known.emplace(disk.host, disk.volume_id).second)
      volumes.push_back(std::move(disk));
  }
  return volumes;
}

// `--disk /mnt/disk1` gives a data node the directory /mnt/disk1/openefs.
std::string DiskPathOf(const Observation& seen, calls::NodeName node) {
  std::string directory = ReportedDirectory(seen, node);
  if (directory.empty() && seen.directories.contains(node)) directory = seen.directories.at(node);
  return ToValidUtf8(std::string(absl::StripSuffix(directory, "/openefs")));
}

std::vector<PoolSpace> UsableSpacesOf(const Observation& seen) {
  metadata::DiskRooms rooms;
  for (const auto& [id, node] : seen.data_nodes) {
    if (node.capacity_bytes() > 0) rooms[id] = metadata::RoomOf(node);
  }
  std::map<calls::NodeName, std::string> names;
  for (const ClusterDisk& disk : DisksOf(seen)) names[disk.node] = disk.Name();
  std::vector<PoolSpace> spaces;
  for (const pb::UsableSpace& space : metadata::UsableSpaceOf(seen.state.map(), rooms)) {
    if (space.storage_class() != 0 && UsesBucket(seen.state.map())) continue;
    spaces.push_back({{static_cast<StorageClass>(space.storage_class()), space.zone()},
                      space.available_bytes(),
                      space.total_bytes(),
                      names[{Role::kDataNode, space.fills_first()}]});
  }
  return spaces;
}

absl::Status RecordDirectories(metadata::RecordStore& records, const Observation& seen) {
  for (const auto& [node, recorded] : seen.directories) {
    const std::string directory = ReportedDirectory(seen, node);
    if (directory.empty() || directory == recorded) continue;
    const std::string key = enrolment_keys::NodeLocations() + calls::FormatNodeName(node);
    OPENEFS_RETURN_IF_ERROR(Decide(records, [&](Draft& draft) {
      auto location = draft.Find<pb::NodeLocation>(key);
      if (!location) return false;
      location->set_directory(directory);
      draft.Put(key, *location);
      return true;
    }));
  }
  return absl::OkStatus();
}

}  // namespace openefs::control
