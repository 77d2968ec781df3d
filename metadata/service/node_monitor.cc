#include "metadata/service/node_monitor.h"

namespace openefs::metadata {

void NodeMonitor::Reset(int64_t now_ms) {
  MutexLock lock(mu_);
  judged_ms_ = now_ms;
  heard_ms_.clear();
  known_ms_.clear();
  latencies_ms_.clear();
  failing_ms_.clear();
  disks_ = {};
}

void NodeMonitor::Heard(uint32_t node_id, int64_t now_ms, int64_t disk_latency_ms) {
  MutexLock lock(mu_);
  heard_ms_[node_id] = now_ms;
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

std::vector<pb::SetNodeStatus> NodeMonitor::Judge(const std::vector<pb::DataNode>& nodes,
                                                  int64_t now_ms,
                                                  const ReadPlacementGroups& groups) {
  MutexLock lock(mu_);
  std::erase_if(failing_ms_, [&](const auto& each) { return now_ms - each.second > timeout_ms_; });
  for (const auto& [node, ms] : heard_ms_) {
    if (now_ms - ms > timeout_ms_) latencies_ms_.erase(node);
  }
  const std::set<NodeId> avoided = disks_.Judge(nodes, latencies_ms_, now_ms, groups);
  std::vector<pb::SetNodeStatus> changes;
  for (const pb::DataNode& node : nodes) {
    if (node.status() == pb::NODE_GONE) continue;
    auto heard = heard_ms_.find(node.node_id());
    const int64_t known_ms = known_ms_.try_emplace(node.node_id(), judged_ms_).first->second;
    const int64_t since_ms = heard == heard_ms_.end() ? known_ms : heard->second;
    const bool silent = now_ms - since_ms > timeout_ms_ || avoided.contains(node.node_id());
    const bool down = node.status() == pb::NODE_DOWN;
    const bool changed = down ? heard != heard_ms_.end() && !silent : silent;
    if (!changed) continue;
    pb::SetNodeStatus& change = changes.emplace_back();
    change.set_node_id(node.node_id());
    change.set_status(down ? pb::NODE_UP : pb::NODE_DOWN);
  }
  judged_ms_ = now_ms;
  return changes;
}

}  // namespace openefs::metadata
