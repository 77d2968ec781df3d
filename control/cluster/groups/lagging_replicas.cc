#include "control/cluster/groups/lagging_replicas.h"

#include <algorithm>

#include "control/core/records/test_scale.h"

namespace openefs::control {
namespace {

// Half the time for which an unreferenced blob stays readable.
constexpr int64_t kHarmlessLagMs = 30'000;
// How long an answer counts. A question costs seconds while a node is silent.
constexpr int64_t kTrustInStepMs = 5'000;
constexpr int64_t kTrustLaggingMs = 60'000;

}  // namespace

std::set<GroupId> GroupsInStep(const GroupViews& leaders,
                               const std::map<NodeId, pb::MetadataNodeStatus>& nodes) {
  std::set<GroupId> groups;
  for (const auto& entry : leaders) {
    const pb::MetadataNodeStatus::Group& leader = entry.second;
    const auto follows = [&leader](const pb::MetadataNodeStatus::Group& replica) {
      return replica.group() == leader.group() && replica.leader() == leader.leader() &&
             replica.time_ms() + kHarmlessLagMs >= leader.time_ms();
    };
    const auto is_in_step = [&](NodeId id) {
      return nodes.contains(id) && std::ranges::any_of(nodes.at(id).groups(), follows);
    };
    if (std::ranges::all_of(leader.voters(), is_in_step) &&
        std::ranges::all_of(leader.standbys(), is_in_step)) {
      groups.insert(entry.first);
    }
  }
  return groups;
}

bool LaggingReplicas::AnyIn(GroupId group, const Clock& clock,
                            const std::shared_ptr<StopSignal>& signal) {
  MutexLock lock(mu_);
  const int64_t trust_ms =
      in_step_.contains(group) ? kTrustInStepMs : ScaledWaitMs(kTrustLaggingMs);
  if (clock.MonotonicMs() >= asked_ms_ + trust_ms) {
    if (nodes_ == nullptr) nodes_ = connect_(signal);
    nodes_->Refresh(signal);
    in_step_ = GroupsInStep(nodes_->LeadersViews(), nodes_->nodes());
    asked_ms_ = clock.MonotonicMs();
  }
  return !in_step_.contains(group);
}

}  // namespace openefs::control
