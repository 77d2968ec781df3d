#include "replication/node/group/group_quiet.h"

namespace openefs::replication {
namespace {

// A group that was busy a moment ago will be again; going quiet and waking costs a message each.
constexpr int kIdleTicks = 10;

}  // namespace

void GroupQuiet::Tick(bool idle, const std::function<bool(NodeId)>& alive) {
  const bool fit = core_->leads() && idle && core_->configuration_committed() &&
                   !core_->configuration().joint() && core_->configuration().learners.empty();
  idle_ticks_ = fit ? idle_ticks_ + 1 : 0;
  std::vector<NodeId> with;
  for (const auto& [node, progress] : core_->progress()) {
    if (!alive(node)) continue;  // wakes the group when it comes back
    // Until then heartbeats tell it what is committed and may be cut.
    if (progress.match() != core_->log().last_index()) idle_ticks_ = 0;
    with.push_back(node);
  }
  const size_t voters = core_->configuration().voters.size();
  if (idle_ticks_ < kIdleTicks || (with.size() + 1) * 2 <= voters) return;
  quiet_ = true;
  for (const NodeId node : with) Say(pb::RaftMessage::QUIET, node);
}

void GroupQuiet::Say(pb::RaftMessage::Type type, NodeId to) {
  pb::RaftMessage& message = to_say_.emplace_back();
  message.set_type(type);
  message.set_group(group_);
  message.set_from(core_->id());
  message.set_to(to);
  message.set_term(core_->term());
  message.set_log_index(core_->log().last_index());
}

void GroupQuiet::OnQuiet(const pb::RaftMessage& message, bool idle) {
  const bool follows = core_->leader() == message.from() && core_->term() == message.term() &&
                       !core_->leads() && core_->log().last_index() == message.log_index();
  if (follows && idle) {
    quiet_ = true;
  } else if (core_->term() <= message.term()) {
    // Not yet: the leader shall go on until this replica has it all.
    Say(pb::RaftMessage::WAKE, message.from());
  }
}

void GroupQuiet::Wake() {
  idle_ticks_ = 0;
  if (!std::exchange(quiet_, false)) return;
  const NodeId leader = core_->leader();
  if (leader != 0 && leader != core_->id()) Say(pb::RaftMessage::WAKE, leader);
}

}  // namespace openefs::replication
