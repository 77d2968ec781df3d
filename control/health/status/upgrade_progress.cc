#include "control/health/status/upgrade_progress.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/text.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "control/cluster/placement/placement_plan.h"
#include "control/health/status/node_builds.h"
#include "control/health/status/phrases.h"

namespace openefs::control {
namespace {

void NameNodes(const char* noun, const std::set<NodeId>& ids, std::vector<std::string>& names) {
  if (!ids.empty()) names.push_back(Numbered(noun, ids));
}

void FindVersions(const Observation& seen, UpgradeProgress& progress) {
  for (const NodesOfBuild& build : BuildsOf(seen))
    progress.target = std::max(progress.target, build.feature_version);
  progress.reached = progress.target;
  for (const auto& [id, leader] : seen.leaders) {
    // The first entry of a new group gives it the version of the system group.
    if (IsPlacedGroup(id) && leader.time_ms() == 0) continue;
    progress.reached = std::min(progress.reached, leader.rules());
    progress.is_half_finalized |= leader.rules() >= progress.target;
  }
  progress.is_half_finalized &= progress.IsUnfinished();
}

// Nodes of early releases report no version, and so count as outdated.
void FindOutdated(const Observation& seen, UpgradeProgress& progress) {
  std::set<NodeId> metadata_nodes;
  std::set<NodeId> data_nodes;
  std::set<std::string> front_ends;
  for (const NodesOfBuild& build : BuildsOf(seen)) {
    if (build.feature_version == progress.target) continue;
    metadata_nodes.insert(build.metadata_nodes.begin(), build.metadata_nodes.end());
    data_nodes.insert(build.data_nodes.begin(), build.data_nodes.end());
    front_ends.insert(build.front_ends.begin(), build.front_ends.end());
  }
  NameNodes("metadata node", metadata_nodes, progress.outdated);
  NameNodes("data node", data_nodes, progress.outdated);
  if (!front_ends.empty())
    progress.outdated.push_back(absl::StrCat("front-ends on ", absl::StrJoin(front_ends, ", ")));
  if (seen.front_ends.has_oldest_control_rules() &&
      seen.front_ends.oldest_control_rules() < progress.target) {
    progress.outdated.emplace_back("a control node");
  }
}

// A node that is down may be unable to start with the new program. The cluster keeps no list of
// its front-ends, so one of them has to show that they can.
void FindSilent(const Observation& seen, UpgradeProgress& progress) {
  std::set<NodeId> metadata_nodes;
  for (const auto& [id, leader] : seen.leaders) metadata_nodes.merge(MembersOf(leader));
  std::erase_if(metadata_nodes, [&](NodeId id) { return seen.metadata_nodes.contains(id); });
  NameNodes("metadata node", metadata_nodes, progress.silent);
  progress.lacks_metadata_node = !metadata_nodes.empty();
  std::set<NodeId> data_nodes;
  for (const pb::DataNode& node : seen.state.map().data_nodes()) {
    const bool is_lost =
        node.status() == pb::NODE_GONE || IsGivenUp(seen.state.map(), node, seen.state.time_ms());
    if (!is_lost && !seen.data_nodes.contains(node.node_id())) data_nodes.insert(node.node_id());
  }
  NameNodes("data node", data_nodes, progress.silent);
  if (seen.front_ends.front_ends().empty()) progress.silent.emplace_back("a front-end");
}

void FindHolds(const Observation& seen, UpgradeProgress& progress) {
  std::map<uint64_t, std::string> of_front_ends;
  for (const pb::FrontEnd& front_end : seen.front_ends.front_ends())
    of_front_ends[front_end.id()] = front_end.build().upgrade_hold();
  for (const ClusterHost& host : HostsOf(seen)) {
    std::set<std::string> files;
    for (const NodeId id : host.metadata_nodes) {
      if (seen.metadata_nodes.contains(id))
        files.insert(seen.metadata_nodes.at(id).build().upgrade_hold());
    }
    for (const NodeId id : host.data_nodes) {
      if (seen.data_nodes.contains(id)) files.insert(seen.data_nodes.at(id).build().upgrade_hold());
    }
    for (const uint64_t id : host.front_ends) files.insert(of_front_ends[id]);
    files.erase("");
    if (!files.empty()) progress.holds.push_back({host.name, ToValidUtf8(*files.begin())});
  }
}

}  // namespace

bool UpgradeProgress::IsDue() const {
  if (!IsUnfinished()) return false;
  return is_half_finalized || (holds.empty() && outdated.empty() && silent.empty() &&
                               halted_restart.empty() && !is_leader_new);
}

UpgradeProgress ProgressOfUpgrade(const Observation& seen) {
  UpgradeProgress progress;
  if (!seen.error.ok()) return progress;
  FindVersions(seen, progress);
  FindHolds(seen, progress);
  FindOutdated(seen, progress);
  FindSilent(seen, progress);
  progress.halted_restart = seen.halted_restart;
  progress.is_leader_new = !seen.front_ends.has_oldest_control_rules();
  return progress;
}

}  // namespace openefs::control
