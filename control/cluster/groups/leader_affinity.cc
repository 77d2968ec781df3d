#include "control/cluster/groups/leader_affinity.h"

#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "common/tls/identity.h"
#include "metadata/contract/client_zone.h"

namespace openefs::control {
namespace {

// A zone must dominate two windows in a row, so a short burst moves nothing.
constexpr int64_t kAffinityWindowMs = 5'000;
// A longer window means that another control node ran the planner meanwhile.
constexpr int64_t kStaleWindowMs = 60'000;
// After a move towards clients, an election, or a fault of the target.
constexpr int64_t kAffinityCooldownMs = 60'000;
// Balancing leaves a leader near clients that pause for up to this long.
constexpr int64_t kClientPauseMs = 600'000;

std::set<NodeId> ConnectedPeers(const pb::MetadataNodeStatus& node) {
  std::set<NodeId> connected = {node.node_id()};
  for (const auto& peer : node.peers()) {
    if (peer.connected()) connected.insert(peer.node_id());
  }
  return connected;
}

// The nodes that some role reaches only through a relay.
std::set<NodeId> RelayedNodes(const LeaderAffinity::Statuses& statuses) {
  std::set<std::string> targets;
  for (const auto& [id, node] : statuses) {
    for (const auto& link : node.relayed_links()) targets.insert(link.to());
  }
  std::set<NodeId> relayed;
  for (const auto& [id, node] : statuses) {
    if (targets.contains(tls::Describe({.az = node.az(), .role = Role::kMetadata, .node_id = id})))
      relayed.insert(id);
  }
  return relayed;
}

// A successor must reach every voter that the leader reaches.
void DropBadlyConnected(const LeaderAffinity::Statuses& statuses, const std::set<NodeId>& relayed,
                        GroupLayout::Group& group) {
  std::set<NodeId> needed = ConnectedPeers(statuses.at(group.leader));
  std::erase_if(needed, [&](NodeId node) { return !group.voters.contains(node); });
  std::erase_if(group.successors, [&](NodeId node) {
    return relayed.contains(node) || !needed.contains(node) ||
           !absl::c_includes(ConnectedPeers(statuses.at(node)), needed);
  });
}

}  // namespace

void LeaderAffinity::Observe(const Statuses& statuses, int64_t now_ms, GroupLayout* layout) {
  const std::set<NodeId> relayed = RelayedNodes(statuses);
  for (auto& [id, node] : layout->nodes) {
    if (node.state != GroupLayout::Node::State::kUp || relayed.contains(id))
      unstable_until_ms_[id] = now_ms + kAffinityCooldownMs;
    node.stable = now_ms >= unstable_until_ms_[id];
  }
  for (const auto& [id, node] : statuses) {
    for (const View& view : node.groups()) {
      const auto found = layout->groups.find(view.group());
      if (found == layout->groups.end() || found->second.leader == 0) continue;
      GroupLayout::Group& group = found->second;
      if (view.chosen_leader() == group.leader) group.pinned = true;
      if (id != group.leader) continue;
      DropBadlyConnected(statuses, relayed, group);
      History& history = groups_[view.group()];
      Sample(view, now_ms, history);
      if (now_ms < history.client_zone_until_ms) group.client_zone = history.client_zone;
      group.seeks_clients = history.repeated && now_ms >= history.cooldown_until_ms;
    }
  }
}

void LeaderAffinity::NoteTransfer(const GroupLayout::Group& group, NodeId to, int64_t now_ms) {
  History& history = groups_[group.record.id()];
  history.planned_leader = to;
  if (group.seeks_clients) history.cooldown_until_ms = now_ms + kAffinityCooldownMs;
}

void LeaderAffinity::Sample(const View& view, int64_t now_ms, History& history) {
  const int64_t window_ms = now_ms - history.window_start_ms;
  const bool same_term = history.leader == view.leader() && history.term == view.term();
  if (same_term && window_ms < kAffinityWindowMs) return;
  if (!same_term && history.leader != 0 && view.leader() != history.planned_leader)
    history.cooldown_until_ms = now_ms + kAffinityCooldownMs;

  Counts counts;
  for (const auto& each : view.segments_by_zone()) counts[each.first] = each.second;
  if (same_term && window_ms < kStaleWindowMs) {
    CloseWindow(counts, now_ms, history);
  } else {
    history.dominant.clear();
    history.repeated = false;
    history.planned_leader = 0;
  }
  history.leader = view.leader();
  history.term = view.term();
  history.window_start_ms = now_ms;
  history.window_start = std::move(counts);
}

// A zone becomes the client zone with two thirds of the requests, and remains it with half.
void LeaderAffinity::CloseWindow(const Counts& counts, int64_t now_ms, History& history) {
  std::map<std::string, int64_t> sent;
  int64_t total = 0;
  for (const auto& [zone, count] : counts) {
    sent[zone] = static_cast<int64_t>(count - std::min(count, history.window_start[zone]));
    total += sent[zone];
  }
  const bool active = metadata::IsWorthFollowing(total, now_ms - history.window_start_ms);
  std::string dominant;
  for (const auto& [zone, count] : sent) {
    if (active && metadata::Dominates(count, total)) dominant = zone;
  }
  history.repeated = !dominant.empty() && dominant == history.dominant;
  history.dominant = dominant;
  if (!active) return;
  if (!dominant.empty()) history.client_zone = dominant;
  if (2 * sent[history.client_zone] < total) history.client_zone.clear();
  history.client_zone_until_ms = now_ms + kClientPauseMs;
}

}  // namespace openefs::control
