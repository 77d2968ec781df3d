#include "host/kubernetes/pod_readiness.h"

#include <algorithm>
#include <map>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/host_port.h"
#include "common/return_if_error.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/health/maintenance/assessment.h"
#include "control/health/maintenance/host_window.h"

namespace openefs {
namespace {

// As `openefs cluster maintenance check`, but blobs that await repair must keep their redundancy.
absl::Status CheckHostMayStop(const control::Observation& seen, const std::string& host,
                              bool can_repair, metadata::MetadataClient& client) {
  OPENEFS_ASSIGN_OR_RETURN(const auto window, control::WindowFor(seen, host));
  OPENEFS_ASSIGN_OR_RETURN(auto facts, control::GatherMaintenanceFacts(client, seen, window));
  facts.backlog.more &= can_repair;
  std::vector<std::string> blockers =
      control::AssessMaintenance(seen, window, facts, /*accept_one_zone_outage=*/true).blockers;
  if (can_repair && facts.backlog.least_spare == 0 && facts.backlog.degraded > 0) {
    blockers.emplace_back("Blobs await repair.");
  }
  if (blockers.empty()) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(host, " must not stop yet. ", blockers.front()));
}

absl::Status CheckPredecessorIsRemoved(const control::Observation& seen, const std::string& pod) {
  std::map<NodeId, bool> is_removed;
  for (const auto& [id, status] : seen.metadata_nodes) {
    for (const auto& peer : status.peers()) {
      if (HostIn(peer.address()) == pod) is_removed[peer.node_id()] |= peer.removed();
    }
  }
  if (std::ranges::count_if(is_removed, [](const auto& node) { return !node.second; }) <= 1)
    return absl::OkStatus();
  return absl::UnavailableError("the metadata node has not replaced its predecessor yet");
}

// Waiting frees no space, and the update that waits may be the one that adds a disk. Returns
// whether any disk is full.
bool OverlookFullDisks(pb::ClusterMap& map) {
  const bool is_any_full = std::ranges::any_of(map.data_nodes(), [](const pb::DataNode& node) {
    return node.full() && node.status() == pb::NODE_UP;
  });
  for (pb::DataNode& node : *map.mutable_data_nodes()) node.set_full(false);
  return is_any_full;
}

}  // namespace

absl::Status CheckPodIsReady(control::Observation seen, const std::string& pod,
                             metadata::MetadataClient& client) {
  OPENEFS_RETURN_IF_ERROR(seen.error);
  if (seen.state.file_systems().empty()) {
    return absl::UnavailableError("the new cluster waits for the disks of all its pods");
  }
  OPENEFS_RETURN_IF_ERROR(CheckPredecessorIsRemoved(seen, pod));
  const bool can_repair = !OverlookFullDisks(*seen.state.mutable_map());
  const std::map<NodeId, uint32_t> places = control::PlacesByNode(seen.state.map());
  for (const control::ClusterHost& host : control::HostsOf(seen)) {
    if (host.name != pod) {
      OPENEFS_RETURN_IF_ERROR(CheckHostMayStop(seen, host.name, can_repair, client));
      continue;
    }
    for (const NodeId disk : host.data_nodes) {
      if (seen.data_nodes.contains(disk) || !places.contains(disk)) continue;
      return absl::UnavailableError(absl::StrCat("data node ", disk, " does not serve"));
    }
  }
  return absl::OkStatus();
}

bool HasDiskDown(const pb::ClusterMap& map, const std::string& pod) {
  return std::ranges::any_of(map.data_nodes(), [&](const pb::DataNode& node) {
    return node.status() != pb::NODE_UP && HostIn(node.address()) == pod &&
           control::PlacesOn(map, node.node_id()) > 0;
  });
}

}  // namespace openefs
