#include "replication/node/multiraft/node_quiet.h"

namespace openefs::replication {
namespace {

std::function<bool(const raft::Raft&)> LedFor(NodeId peer) {
  return [peer](const raft::Raft& core) {
    return core.leads() && core.configuration().Contains(peer);
  };
}

std::function<bool(const raft::Raft&)> LedBy(NodeId peer) {
  return [peer](const raft::Raft& core) { return core.leader() == peer; };
}

}  // namespace

const QuietVouch& NodeQuiet::SumOf(Sums& sums, NodeId peer, const Which& which) const {
  const auto [known, is_new] = sums.try_emplace(peer);
  if (!is_new) return known->second;
  for (const auto& [id, group] : groups_->all()) {
    if (group->quiet() && which(group->core())) known->second.Add(id, group->core().term());
  }
  return known->second;
}

void NodeQuiet::Wake(const Which& which) {
  for (const auto& [id, group] : groups_->all()) {
    if (group->quiet() && which(group->core())) groups_->Touch(id)->Wake();
  }
}

const QuietVouch& NodeQuiet::VouchFor(NodeId peer) { return SumOf(vouches_, peer, LedFor(peer)); }

void NodeQuiet::OnSignOfLife(NodeId peer, const QuietVouch& said) {
  if (check_.Differs(peer, said, SumOf(expected_, peer, LedBy(peer)))) Wake(LedBy(peer));
}

// Groups that follow it have heard nothing for as long as its node was silent; those led here may
// no longer have a majority.
void NodeQuiet::OnPeerLost(NodeId peer, int silent_ticks) {
  check_.Forget(peer);
  for (const auto& [id, group] : groups_->all()) {
    if (group->quiet() && group->core().leader() == peer) {
      groups_->Touch(id)->WakeAfter(silent_ticks);
    }
  }
  Wake(LedFor(peer));
}

void NodeQuiet::OnPeerBack(NodeId peer) { Wake(LedFor(peer)); }

void NodeQuiet::OnChange() {
  vouches_.clear();
  expected_.clear();
}

}  // namespace openefs::replication
