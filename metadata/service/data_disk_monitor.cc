#include "metadata/service/data_disk_monitor.h"

#include <algorithm>
#include <utility>

#include "common/log.h"

namespace openefs::metadata {
namespace {

// A rotating disk under load may take some hundred milliseconds for a sync.
constexpr int64_t kSlowDataDiskMs = 1'000;
// The timeout of a put. No write loses anything if a slower node is set DOWN.
constexpr int64_t kUselessDataDiskMs = 10'000;

// Nodes of other storage classes have other kinds of disk, and are no measure.
int64_t LatencyOfPeers(const pb::DataNode& node, const std::vector<pb::DataNode>& nodes,
                       const std::map<NodeId, int64_t>& latencies_ms) {
  std::vector<int64_t> others;
  for (const pb::DataNode& other : nodes) {
    const auto found = latencies_ms.find(other.node_id());
    const bool is_peer = &other != &node && other.storage_classes() == node.storage_classes();
    if (is_peer && found != latencies_ms.end()) others.push_back(found->second);
  }
  return SickDiskDetector::Median(std::move(others));
}

// The default codes take writes without one zone, or without any two nodes.
bool WritesGoOnWithout(const std::vector<const pb::DataNode*>& absent) {
  return absent.size() <= 2 || std::ranges::all_of(absent, [&](const pb::DataNode* node) {
           return node->az() == absent.front()->az();
         });
}

}  // namespace

bool DataDiskMonitor::IsSick(const pb::DataNode& node, int64_t latency_ms, int64_t peers_ms,
                             int64_t now_ms) {
  // A new leader keeps the verdict of its predecessor.
  const bool was_sick = node.status() == pb::NODE_DOWN && latency_ms >= kSlowDataDiskMs;
  SickDiskDetector& detector =
      detectors_.try_emplace(node.node_id(), kSlowDataDiskMs, was_sick).first->second;
  if (detector.Observe(latency_ms, peers_ms, now_ms)) {
    Log(detector.sick() ? LogLevel::kWarning : LogLevel::kInfo,
        detector.sick() ? "metadata.data_disk_sick" : "metadata.data_disk_healthy",
        {{"node", node.node_id()}, {"latency_ms", latency_ms}});
  }
  return detector.sick();
}

std::set<NodeId> DataDiskMonitor::Judge(const std::vector<pb::DataNode>& nodes,
                                        const std::map<NodeId, int64_t>& latencies_ms,
                                        int64_t now_ms) {
  std::erase_if(detectors_, [&](const auto& each) { return !latencies_ms.contains(each.first); });
  std::set<NodeId> avoided;
  std::set<NodeId> slow;
  std::vector<const pb::DataNode*> absent;
  for (const pb::DataNode& node : nodes) {
    const bool is_down = node.status() == pb::NODE_DOWN;
    const auto heard = latencies_ms.find(node.node_id());
    if (heard == latencies_ms.end()) {
      if (is_down) absent.push_back(&node);
      continue;
    }
    const int64_t latency_ms = heard->second;
    const int64_t peers_ms =
        latency_ms < kSlowDataDiskMs ? latency_ms : LatencyOfPeers(node, nodes, latencies_ms);
    if (!IsSick(node, latency_ms, peers_ms, now_ms)) continue;
    if (!is_down && !SickDiskDetector::IsOutlier(latency_ms, peers_ms)) continue;
    (latency_ms >= kUselessDataDiskMs ? avoided : slow).insert(node.node_id());
    absent.push_back(&node);
  }
  // Slow writes are better than none.
  if (WritesGoOnWithout(absent)) avoided.merge(slow);
  return avoided;
}

std::map<NodeId, std::string> DataDiskMonitor::SickDisks() const {
  std::map<NodeId, std::string> sick;
  for (const auto& [node, detector] : detectors_) {
    if (detector.sick()) sick[node] = detector.Describe();
  }
  return sick;
}

}  // namespace openefs::metadata
