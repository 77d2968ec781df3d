#include "control/cluster/nodes/readiness.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "control/cluster/placement/fragment_places.h"
#include "metadata/contract/features.h"
#include "metadata/contract/served_rules.h"

namespace openefs::control {

absl::Status CheckReplicasServe(const MetadataNodes& nodes) {
  if (nodes.LeadersViews().size() == nodes.Groups().size()) return absl::OkStatus();
  return absl::FailedPreconditionError("a group of metadata replicas has no leader");
}

absl::Status CheckReplicaMayRestart(const MetadataAnswers& answers, NodeId node) {
  for (const auto& [group, outlook] : ForeseeQuorums(answers, {{node}})) {
    if (!outlook.cause.empty()) return NoQuorumWithout(node, outlook);
  }
  return absl::OkStatus();
}

absl::Status CheckUpgradeMayRoll(const MetadataAnswers& answers) {
  uint32_t oldest_program = metadata::kKnownRules;
  std::map<GroupId, uint32_t> versions;
  for (const auto& [id, node] : answers) {
    oldest_program = std::min(oldest_program, node.max_rules());
    for (const pb::MetadataNodeStatus::Group& replica : node.groups()) {
      if (replica.time_ms() == 0) continue;  // it has applied nothing yet
      versions[replica.group()] = std::max(versions[replica.group()], replica.rules());
    }
  }
  if (oldest_program < metadata::kOldestServedRules) {
    return absl::FailedPreconditionError(
        "the cluster runs a release before 0.3.0, from which there is no rolling upgrade. Nothing "
        "was restarted. Stop the roles on all hosts first (docs/operators/upgrading.md)");
  }
  const bool are_served = std::ranges::all_of(
      versions, [](const auto& each) { return each.second >= metadata::kOldestServedRules; });
  if (are_served || oldest_program == metadata::kKnownRules) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the upgrade to 0.3.0 is not finalized, so this program would serve nobody. Nothing was "
      "restarted. Run `openefs cluster upgrade` first");
}

absl::Status CheckDataNodesAreUp(const pb::ClusterMap& map, const char* advice, NodeId except) {
  for (const pb::DataNode& node : map.data_nodes()) {
    if (node.node_id() == except || node.status() != pb::NODE_DOWN) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("data node ", node.node_id(), " is down", advice));
  }
  return absl::OkStatus();
}

absl::Status CheckReplicaMayLeave(const MetadataAnswers& answers, NodeId node) {
  for (const auto& [group, outlook] :
       ForeseeQuorums(answers, {.nodes = {node}, .gives_up_votes = true})) {
    if (outlook.state == QuorumState::kKept) continue;
    if (!outlook.cause.empty()) return NoQuorumWithout(node, outlook);
    return absl::FailedPreconditionError(
        absl::StrCat("node ", node,
                     " is the only metadata replica, and with it the whole cluster: `systemctl "
                     "disable --now openefs.target` stops its host"));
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
