#include "replication/node/multiraft/node_health.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "replication/raft/quorum.h"

namespace openefs::replication {
namespace {

// Every mutation waits for the leader's disk. No working disk stays this slow.
constexpr int64_t kSlowLogDiskMs = 250;
// Ten signs of life.
constexpr int64_t kDiskReportLifeMs = 1'000;
// A transfer that fails refuses proposals for an election timeout.
constexpr int64_t kTransferRetryTimeouts = 4;
// If no healthy node has won after so many election timeouts, a sick leader is better than none.
constexpr int64_t kAbstainTimeouts = 6;

}  // namespace

NodeHealth::NodeHealth(NodeId self, int64_t election_timeout_ms)
    : self_(self),
      election_timeout_ms_(election_timeout_ms),
      sick_metric_(metrics::GetGauge("openefs_raft_disk_sick",
                                     "1 while this node avoids leadership because of its disk.",
                                     {{"node", std::to_string(self)}})),
      latency_metric_(metrics::GetGauge("openefs_raft_disk_latency_ms",
                                        "Duration of the latest disk operations, finished or not.",
                                        {{"node", std::to_string(self)}})),
      detector_(kSlowLogDiskMs) {}

void NodeHealth::Observe(int64_t latency_ms, int64_t now_ms) {
  now_ms_ = now_ms;
  latency_ms_ = std::clamp<int64_t>(latency_ms, 1, kFailedDiskMs);
  std::erase_if(peers_, [now_ms](const auto& peer) {
    return now_ms - peer.second.heard_ms > kDiskReportLifeMs;
  });
  std::vector<int64_t> others;
  others.reserve(peers_.size());
  for (const auto& [node, disk] : peers_) others.push_back(disk.latency_ms);
  const int64_t peers_ms = SickDiskDetector::Median(std::move(others));
  if (detector_.Observe(latency_ms_, peers_ms, now_ms)) {
    Log(sick() ? LogLevel::kWarning : LogLevel::kInfo,
        sick() ? "raft.disk_sick" : "raft.disk_healthy",
        {{"node", self_}, {"latency_ms", latency_ms_}, {"peers_ms", peers_ms}});
  }
  sick_metric_.Set(sick() ? 1 : 0);
  latency_metric_.Set(latency_ms_);
}

void NodeHealth::OnSignOfLife(const pb::RaftMessageBatch& sign) {
  peers_[sign.from()] = {sign.disk_latency_ms(), sign.disk_sick(), now_ms_};
}

pb::RaftMessageBatch NodeHealth::Report() const {
  pb::RaftMessageBatch sign;
  sign.set_disk_latency_ms(static_cast<uint32_t>(latency_ms_));
  sign.set_disk_sick(sick());
  return sign;
}

// Whether a follower is alive, healthy and up to date.
bool NodeHealth::IsFit(const Group& group, NodeId node) const {
  const auto disk = peers_.find(node);
  const auto progress = group.core().progress().find(node);
  return disk != peers_.end() && !disk->second.sick && progress != group.core().progress().end() &&
         progress->second.state() == raft::Progress::State::kReplicate &&
         progress->second.match() >= group.applied_index();
}

NodeId NodeHealth::FindSuccessor(const Group& group) const {
  const auto& progress = group.core().progress();
  NodeId best = 0;
  for (const NodeId voter : group.core().configuration().voters) {
    if (!IsFit(group, voter)) continue;
    if (best == 0 || progress.at(voter).match() > progress.at(best).match()) best = voter;
  }
  return best;
}

// An election that needs this node's vote would wait for the sick disk, and leave no leader.
void NodeHealth::MaybeHandOver(Group& group) {
  if (group.failed() || !group.core().leads() || now_ms_ < next_transfer_ms_[group.id()]) return;
  const auto is_better = [&](NodeId voter) {
    return IsFit(group, voter) &&
           SickDiskDetector::IsOutlier(latency_ms_, peers_.at(voter).latency_ms);
  };
  if (latency_ms_ < kSlowLogDiskMs || !raft::HasQuorum(group.core().configuration(), is_better))
    return;
  next_transfer_ms_[group.id()] = now_ms_ + kTransferRetryTimeouts * election_timeout_ms_;
  const NodeId to = FindSuccessor(group);
  Log(LogLevel::kWarning, "raft.sick_leader_hands_over",
      {{"node", self_}, {"group", group.id()}, {"to", to}});
  group.Add(MemberRequest{group.id(), {}, true, to, [](const absl::Status&) {}});
}

bool NodeHealth::Ignores(const pb::RaftMessage& message) {
  if (!sick() || message.group() >= kGroupIdLimit) return false;
  if (message.type() == pb::RaftMessage::TIMEOUT_NOW) return true;
  if (message.type() != pb::RaftMessage::PRE_VOTE_REPLY || message.reject()) return false;
  const int64_t abstain_ms = kAbstainTimeouts * election_timeout_ms_;
  Candidacy& candidacy = candidacies_[message.group()];
  if (now_ms_ - candidacy.last_ms > abstain_ms) candidacy.first_ms = now_ms_;
  candidacy.last_ms = now_ms_;
  return now_ms_ - candidacy.first_ms < abstain_ms;
}

absl::Status NodeHealth::SteerTransfer(const Group& group, MemberRequest* request) const {
  if (!request->transfer || !group.core().leads()) return absl::OkStatus();
  for (const auto& [node, disk] : peers_) {
    if (!disk.sick) continue;
    if (request->transfer_to == node) {
      return absl::UnavailableError(absl::StrCat("node ", node, " cannot lead: its disk is sick"));
    }
    if (request->transfer_to == 0) request->transfer_to = FindSuccessor(group);
  }
  return absl::OkStatus();
}

}  // namespace openefs::replication
