#include "control/cluster/groups/group_survey.h"

#include <algorithm>
#include <utility>
#include "absl/algorithm/container.h"
#include "common/shards.h"
#include "control/cluster/groups/group_choice.h"
#include "control/cluster/placement/placement_plan.h"

namespace openefs::control {
namespace {

using State = GroupLayout::Node::State;

// Each of these weighs as much as an idle group.
constexpr double kSegmentsPerSecond = 1'000;
constexpr double kStoreBytes = 4e9;
// A load counts fully after a few times this.
constexpr double kSmoothingMs = 120'000;
// A group is crowded from this weight on, until it has half of it.
constexpr double kCrowdedWeight = 16;
// A group that has had no leader for so long gets no new file systems.
constexpr int64_t kElectionsMs = 10'000;
// After a longer gap another process may have had the job, and a node may have been back.
constexpr int64_t kLongestGapMs = 60'000;

bool Hears(const pb::MetadataNodeStatus& witness, NodeId node) {
  return absl::c_any_of(witness.peers(), [node](const auto& peer) {
    return peer.node_id() == node && peer.connected();
  });
}

bool IsCrowded(const GroupLayout::Group& group, const MetadataNodes& nodes) {
  const auto is_full = [&](NodeId id) {
    return nodes.nodes().contains(id) && nodes.nodes().at(id).full();
  };
  return group.weight > kCrowdedWeight / (group.record.crowded() ? 2 : 1) ||
         absl::c_any_of(group.record.nodes(), is_full);
}

void FindSuccessors(const MetadataNodes& nodes,
                    const std::map<GroupId, pb::MetadataNodeStatus::Group>& views,
                    GroupLayout* layout) {
  for (const auto& [id, node] : nodes.nodes()) {
    if (IsCatchingUp(node) || !node.sick_disk().empty()) continue;
    for (const auto& replica : node.groups()) {
      const GroupId group = replica.group();
      const bool is_led = layout->groups.contains(group) && views.contains(group);
      if (is_led && MayTakeOver(views.at(group), replica))
        layout->groups.at(group).successors.insert(id);
    }
  }
}

}  // namespace

// A node is silent only if the leader of the system group does not hear it either.
State GroupSurvey::Judge(const MetadataNodes& nodes, NodeId id, NodeId witness,
                         const pb::ClusterMap& map) {
  const auto status = nodes.nodes().find(id);
  const bool serves =
      status != nodes.nodes().end() && status->second.formed() && status->second.failure().empty();
  if (serves || Hears(nodes.nodes().at(witness), id)) {
    silent_ms_.erase(id);
    const bool takes = serves && !status->second.full() && status->second.sick_disk().empty();
    return takes ? State::kUp : State::kTakesNothing;
  }
  const auto [silent_ms, is_new] = silent_ms_.try_emplace(id);
  if (!is_new) silent_ms->second += elapsed_ms_;
  const uint64_t patience_ms =
      map.rebuild_after_ms() != 0 ? map.rebuild_after_ms() : kUsualRebuildAfterMs;
  return std::cmp_greater(silent_ms->second, patience_ms) ? State::kLost : State::kTakesNothing;
}

double GroupSurvey::Weigh(const View& view) {
  Load& load = loads_[view.group()];
  if (load.leader == view.leader() && view.segments() >= load.segments) {
    const auto segments = static_cast<double>(view.segments() - load.segments);
    load.per_second = (load.per_second * kSmoothingMs + 1'000 * segments) /
                      (kSmoothingMs + static_cast<double>(elapsed_ms_));
  }
  load = {view.leader(), view.segments(), load.per_second};
  return 1 + load.per_second / kSegmentsPerSecond +
         static_cast<double>(view.store_bytes()) / kStoreBytes;
}

GroupLayout GroupSurvey::Take(const MetadataNodes& nodes, const pb::ClusterState& state,
                              const std::set<NodeId>& draining, int64_t now_ms) {
  elapsed_ms_ = now_ms - std::exchange(taken_ms_, now_ms);
  if (elapsed_ms_ > kLongestGapMs) {
    silent_ms_.clear();
    led_ms_.clear();
  }
  const std::map<GroupId, View> views = nodes.LeadersViews();
  const View& system = views.at(kSystemGroup);
  GroupLayout layout;
  for (const NodeId id : MembersOf(system)) {
    layout.nodes[id] = {nodes.AzOf(id), draining.contains(id)
                                            ? State::kDrains
                                            : Judge(nodes, id, system.leader(), state.map())};
    if (!nodes.nodes().contains(id)) continue;
    layout.nodes[id].free_bytes = nodes.nodes().at(id).free_bytes();
    layout.nodes[id].low_space = nodes.nodes().at(id).low_space();
  }
  pb::MetadataGroup& first = layout.groups[kFirstNamespaceGroup].record;
  first.set_id(kFirstNamespaceGroup);
  first.set_replicas(kUsualReplicas);
  first.set_crowded(state.first_group_crowded());
  *first.mutable_nodes() = system.voters();
  for (const pb::MetadataGroup& record : state.metadata_groups())
    layout.groups[record.id()] = {record};
  for (const pb::FileSystem& fs : state.file_systems()) {
    const auto group = layout.groups.find(fs.groups(0));
    if (IsSharded(fs.fs_id()) && group != layout.groups.end()) group->second.has_shards = true;
  }
  std::map<GroupId, int64_t> file_systems = CountFileSystems(state);
  for (auto& [id, group] : layout.groups) {
    group.file_systems = file_systems[id];
    int64_t& led_ms = led_ms_.try_emplace(id, now_ms).first->second;
    if (IsPlacedGroup(id) && now_ms - led_ms > kElectionsMs) group.record.set_crowded(true);
    if (!views.contains(id)) continue;
    led_ms = now_ms;
    group.store_bytes = views.at(id).store_bytes();
    group.voters.insert(views.at(id).voters().begin(), views.at(id).voters().end());
    group.leader = views.at(id).leader();
    group.weight = Weigh(views.at(id));
    group.segments_per_second = loads_.at(id).per_second;
    group.record.set_crowded(IsCrowded(group, nodes));
  }
  FindSuccessors(nodes, views, &layout);
  return layout;
}

}  // namespace openefs::control
