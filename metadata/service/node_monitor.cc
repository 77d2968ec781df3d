#include "metadata/service/node_monitor.h"

#include <utility>

namespace openefs::metadata {
namespace {

// Reports from a node's outage last until its peers have connected, probed and reported again.
constexpr int64_t kStaleReportMs = 6'000;

}  // namespace

void NodeMonitor::Reset(int64_t now_ms) {
  MutexLock lock(mu_);
  judged_ms_ = now_ms;
  heard_ms_.clear();
  returned_ms_.clear();
  known_ms_.clear();
  latencies_ms_.clear();
  failing_ms_.clear();
  disks_ = {};
}

void NodeMonitor::Heard(uint32_t node_id, int64_t now_ms, int64_t disk_latency_ms) {
  MutexLock lock(mu_);
  const auto heard = heard_ms_.try_emplace(node_id, now_ms).first;
  if (now_ms - std::exchange(heard->second, now_ms) > timeout_ms_) returned_ms_[node_id] = now_ms;
  latencies_ms_[node_id] = disk_latency_ms;
  failing_ms_.erase(node_id);
}

void NodeMonitor::HeardFailing(uint32_t node_id, int64_t now_ms) {
  MutexLock lock(mu_);
  heard_ms_[node_id] = now_ms - timeout_ms_ - 1;
  failing_ms_[node_id] = now_ms;
}

std::map<NodeId, std::string> NodeMonitor::SickDisks() {
  MutexLock lock(mu_);
  std::map<NodeId, std::string> sick = disks_.SickDisks();
  for (const auto& [node, ms] : failing_ms_)
    sick[node] = "failed, and unused until the node restarts";
  return sick;
}

void NodeMonitor::NoteCutOff(const std::set<NodeId>& nodes) {
  MutexLock lock(mu_);
  cut_off_ = nodes;
}

std::set<NodeId> NodeMonitor::CutOffNodes() {
  MutexLock lock(mu_);
  std::set<NodeId> alive;
  for (const NodeId id : cut_off_) {
    if (latencies_ms_.contains(id) && !returned_ms_.contains(id)) alive.insert(id);
  }
  return alive;
}

// All or none: a write needs every node that is up, so it gains nothing if only some are DOWN.
std::map<NodeId, bool> NodeMonitor::JudgeCutOff(std::set<NodeId> absent,
                                                const ReadPlacementGroups& groups,
                                                bool spares_own_zone) {
  std::set<NodeId> avoided;
  std::map<NodeId, bool> up_in_own_zone;
  for (const NodeId id : cut_off_) {
    if (returned_ms_.contains(id) || !absent.insert(id).second) continue;
    avoided.insert(id);
    up_in_own_zone[id] = false;
  }
  if (avoided.empty() || !groups) return up_in_own_zone;
  absent.insert(0);  // a slot that nobody holds
  for (const pb::PlacementGroup& group : groups()) {
    if (WritesGoOnWithout(avoided, absent, group)) continue;
    if (group.zone().empty() || !spares_own_zone) return {};
    for (const NodeId id : group.node_ids()) {
      if (avoided.contains(id)) up_in_own_zone[id] = true;
    }
  }
  return up_in_own_zone;
}

std::vector<pb::SetNodeStatus> NodeMonitor::Judge(const std::vector<pb::DataNode>& nodes,
                                                  int64_t now_ms, const ReadPlacementGroups& groups,
                                                  bool spares_own_zone) {
  MutexLock lock(mu_);
  std::erase_if(failing_ms_, [&](const auto& each) { return now_ms - each.second > timeout_ms_; });
  std::erase_if(returned_ms_,
                [&](const auto& each) { return now_ms - each.second > kStaleReportMs; });
  for (const auto& [node, ms] : heard_ms_) {
    if (now_ms - ms > timeout_ms_) latencies_ms_.erase(node);
  }
  std::set<NodeId> absent = disks_.Judge(nodes, latencies_ms_, now_ms, groups);
  std::set<NodeId> awaited;  // DOWN, and this term has not heard them yet
  for (const pb::DataNode& node : nodes) {
    const NodeId id = node.node_id();
    // Only a restart registers a node as UP. Heartbeats alone may return over a broken link.
    if (node.status() != pb::NODE_UP) returned_ms_.erase(id);
    const auto heard = heard_ms_.find(id);
    const int64_t known_ms = known_ms_.try_emplace(id, judged_ms_).first->second;
    const int64_t since_ms = heard == heard_ms_.end() ? known_ms : heard->second;
    const bool silent = now_ms - since_ms > timeout_ms_;
    if (!silent && heard == heard_ms_.end() && node.status() == pb::NODE_DOWN) awaited.insert(id);
    if (silent || awaited.contains(id) || node.status() == pb::NODE_GONE) absent.insert(id);
  }
  const std::map<NodeId, bool> cut_off = JudgeCutOff(absent, groups, spares_own_zone);
  std::vector<pb::SetNodeStatus> changes;
  for (const pb::DataNode& node : nodes) {
    const NodeId id = node.node_id();
    if (node.status() == pb::NODE_GONE || awaited.contains(id)) continue;
    const bool down = absent.contains(id) || cut_off.contains(id);
    const bool up_in_own_zone = cut_off.contains(id) && cut_off.at(id);
    if (down == (node.status() == pb::NODE_DOWN) && up_in_own_zone == node.up_in_own_zone()) {
      continue;
    }
    pb::SetNodeStatus& change = changes.emplace_back();
    change.set_node_id(id);
    change.set_status(down ? pb::NODE_DOWN : pb::NODE_UP);
    change.set_up_in_own_zone(up_in_own_zone);
  }
  judged_ms_ = now_ms;
  return changes;
}

}  // namespace openefs::metadata
