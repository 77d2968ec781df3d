#include "control/nodes/readiness.h"

#include "absl/strings/str_cat.h"
#include "control/placement/fragment_places.h"

namespace openefs::control {

absl::Status CheckReplicasServe(const MetadataNodes& nodes) {
  const auto views = nodes.LeadersViews();
  if (views.size() != nodes.Groups().size()) {
    return absl::FailedPreconditionError("a group of metadata replicas has no leader");
  }
  for (const auto& [id, group] : views) {
    for (const NodeId voter : group.voters()) {
      const auto status = nodes.nodes().find(voter);
      if (status != nodes.nodes().end() && status->second.failure().empty()) continue;
      return absl::FailedPreconditionError(
          absl::StrCat("metadata node ", voter, " is not in service"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckDataNodesAreUp(const pb::ClusterMap& map, const char* advice, NodeId except) {
  for (const pb::DataNode& node : map.data_nodes()) {
    if (node.node_id() == except || node.status() != pb::NODE_DOWN) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("data node ", node.node_id(), " is down", advice));
  }
  return absl::OkStatus();
}

absl::Status CheckReplicaMayLeave(const MetadataNodes& nodes, NodeId node) {
  for (const auto& [id, group] : nodes.LeadersViews()) {
    int others = 0;
    int answer = 0;
    for (const NodeId voter : group.voters()) {
      if (voter == node) continue;
      ++others;
      answer += nodes.nodes().contains(voter) ? 1 : 0;
    }
    if (others == 0) {
      return absl::FailedPreconditionError(
          absl::StrCat("node ", node,
                       " is the only metadata replica, and with it the whole cluster: `systemctl "
                       "disable --now openefs.target` stops its host"));
    }
    if (answer * 2 <= others) {
      return absl::FailedPreconditionError(absl::StrCat(
          "only ", answer, " of the ", others, " other metadata replicas answer: without node ",
          node, " there is no majority"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckDiskMayGo(const pb::ClusterMap& map, NodeId node) {
  const absl::Status up = CheckDataNodesAreUp(
      map, ": wait until it is back or rebuilt, or some files may become unreadable", node);
  const uint32_t places = PlacesUnderWay(map);
  if (!up.ok() || places == 0) return up;
  return absl::FailedPreconditionError(
      absl::StrCat(places, " slots are being moved or rebuilt: wait until that is done"));
}

}  // namespace openefs::control
