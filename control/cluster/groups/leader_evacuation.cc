#include "control/cluster/groups/leader_evacuation.h"

#include <algorithm>

#include "common/log.h"
#include "metadata/client/maintenance_windows.h"

namespace openefs::control {
namespace {

// A call must end well within the lease of a job.
constexpr int kEvacuationsAtOnce = 8;

bool IsReadySuccessor(const pb::MetadataNodeStatus& node,
                      const pb::MetadataNodeStatus::Group& leader) {
  return !IsCatchingUp(node) && std::ranges::any_of(node.groups(), [&](const auto& replica) {
    return replica.group() == leader.group() && replica.rebuild().empty() &&
           MayTakeOver(leader, replica);
  });
}

}  // namespace

void HoldReplicas(const pb::Maintenance& maintenance, GroupLayout& layout) {
  using State = GroupLayout::Node::State;
  const bool holds_all = metadata::FindWindow(maintenance, "") != nullptr;
  for (auto& [id, node] : layout.nodes) {
    if (node.state == State::kDrains) continue;
    if (metadata::HasMetadataNode(maintenance, id) || (holds_all && node.state == State::kLost)) {
      node.state = State::kTakesNothing;
    }
  }
}

std::map<GroupId, NodeId> PlanEvacuation(
    const std::map<NodeId, pb::MetadataNodeStatus>& nodes,
    const std::map<GroupId, pb::MetadataNodeStatus::Group>& leaders,
    const pb::Maintenance& maintenance) {
  std::map<NodeId, int> led;
  for (const auto& [id, group] : leaders) ++led[group.leader()];
  std::map<GroupId, NodeId> plan;
  for (const auto& [id, group] : leaders) {
    if (!metadata::HasMetadataNode(maintenance, group.leader())) continue;
    for (const NodeId voter : group.voters()) {
      const auto node = nodes.find(voter);
      if (node == nodes.end() || metadata::HasMetadataNode(maintenance, voter)) continue;
      if (!node->second.failure().empty() || !node->second.sick_disk().empty()) continue;
      NodeId& best = plan[id];
      if (IsReadySuccessor(node->second, group) && (best == 0 || led[voter] < led[best])) {
        best = voter;
      }
    }
    if (plan.contains(id)) ++led[plan[id]];
  }
  return plan;
}

bool EvacuateLeaders(ReplicaAdmin& nodes, const pb::Maintenance& maintenance) {
  if (maintenance.windows().empty()) return false;
  const auto leaders = nodes.LeadersViews();
  const auto plan = PlanEvacuation(nodes.nodes(), leaders, maintenance);
  int asked = 0;
  for (const auto& [group, to] : plan) {
    if (to == 0) continue;
    pb::MetadataAdminRequest request;
    request.set_group(group);
    request.mutable_transfer()->set_to(to);
    request.mutable_transfer()->set_planned(true);
    const absl::Status result = nodes.AskNode(leaders.at(group).leader(), request);
    Log(LogLevel::kInfo, "control.leader_evacuation",
        {{"group", group}, {"to", to}, {"result", result.ToString()}});
    if (++asked == kEvacuationsAtOnce || absl::IsDeadlineExceeded(result)) break;
  }
  return !plan.empty();
}

}  // namespace openefs::control
