#include "control/health/status/replica_lag.h"

#include <algorithm>
#include <cstdint>

namespace openefs::control {
namespace {

// A majority commits, so under steady writes the slowest follower is always a few entries behind.
constexpr uint64_t kMostEntriesInFlight = 256;

bool FollowsLeader(const pb::MetadataNodeStatus& node,
                   const pb::MetadataNodeStatus::Group& leader) {
  return std::ranges::any_of(node.groups(), [&](const pb::MetadataNodeStatus::Group& replica) {
    return replica.group() == leader.group() && replica.term() == leader.term() &&
           replica.leader() == leader.leader() && replica.rebuild().empty();
  });
}

}  // namespace

bool FollowersKeepUp(const pb::MetadataNodeStatus::Group& leader,
                     const std::map<NodeId, pb::MetadataNodeStatus>& nodes) {
  if (!leader.need_snapshot().empty()) return false;
  for (const auto& [id, match] : leader.match_index()) {
    if (match >= leader.commit_index()) continue;
    // 0: it has acknowledged nothing to this leader.
    if (match == 0 || match + kMostEntriesInFlight < leader.commit_index()) return false;
    const auto node = nodes.find(id);
    if (node == nodes.end() || !FollowsLeader(node->second, leader)) return false;
  }
  return true;
}

}  // namespace openefs::control
