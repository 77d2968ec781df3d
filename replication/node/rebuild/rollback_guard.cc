#include "replication/node/rebuild/rollback_guard.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/log.h"

namespace openefs::replication {
namespace {

// The lost history may have rebuilt the replica any number of times, but not once a second.
uint64_t UnusedLife(uint64_t known, int64_t wall_ms) {
  return std::max(known + 1, static_cast<uint64_t>(wall_ms / 1'000));
}

}  // namespace

pb::GroupRebuild MarkAfterRollback(const pb::GroupRebuild* before, GroupId group, std::string why,
                                   int64_t wall_ms) {
  pb::GroupRebuild mark = MarkToRebuild(before, group, std::move(why), wall_ms);
  if (mark.step() == pb::GroupRebuild::ASKS) mark.set_life(UnusedLife(mark.life(), wall_ms));
  return mark;
}

// Nodes that share a disk are restored together.
RollbackGuard::RollbackGuard(const ReplicaNodeOptions& options, Identity* identity, Peers* peers,
                             NodeGroups* groups, NodeRebuilds* rebuilds, const Clock* clock)
    : enabled_(!options.shares_disk),
      identity_(identity),
      peers_(peers),
      groups_(groups),
      rebuilds_(rebuilds),
      clock_(clock),
      history_(options.directory, clock) {}

void RollbackGuard::Start() {
  if (enabled_) history_.Start();
}

void RollbackGuard::Tick() {
  const std::optional<pb::DiskStamp> stamp = history_.DurableStamp();
  if (!stamp.has_value() || stamp->time_ms() == sent_ms_ || !identity_->formed()) return;
  sent_ms_ = stamp->time_ms();
  for (const auto& [node, member] : identity_->members()) SendStamp(node);
}

void RollbackGuard::SendStamp(NodeId to) {
  const std::optional<pb::DiskStamp> stamp = history_.DurableStamp();
  if (!stamp.has_value()) return;
  pb::RaftMessageBatch batch;
  *batch.mutable_disk_stamp() = *stamp;
  peers_->Send(to, std::move(batch));
}

void RollbackGuard::OnBatch(const pb::RaftMessageBatch& batch) {
  if (batch.has_disk_stamp()) history_.NotePeer(batch.from(), batch.disk_stamp());
}

pb::PeerWelcome RollbackGuard::WithEvidence(NodeId to, pb::PeerWelcome welcome) const {
  const std::optional<pb::DiskStamp> seen = history_.LastSeen(to);
  if (welcome.refusal() != pb::PeerWelcome::NONE || !seen.has_value()) return welcome;
  *welcome.mutable_last_seen() = *seen;
  for (const auto& [id, group] : groups_->all()) {
    const raft::Raft& core = group->core();
    if (identity_->WasPlaced(id) && core.commit_index() != 0 && core.configuration().Contains(to)) {
      welcome.add_shared_groups(id);
    }
  }
  return welcome;
}

absl::StatusOr<bool> RollbackGuard::CheckEvidence(NodeId from, const pb::PeerWelcome& welcome) {
  if (!welcome.has_last_seen()) return false;
  const DiskHistory::Finding finding = history_.Find(welcome.last_seen());
  if (finding == DiskHistory::Finding::kPresent) return false;
  if (absl::Status marked = MarkForgottenGroups(welcome); !marked.ok()) return marked;
  if (finding == DiskHistory::Finding::kLostAndHandled) return false;
  const std::string why =
      absl::StrCat("its disk was rolled back: node ", from,
                   " has seen a later state of it (without a quorum, run `openefs cluster recover` "
                   "on the best replica)");
  Log(LogLevel::kError, "raft.rolled_back", {{"node", identity_->node_id()}, {"why", why}});
  for (const auto& [id, machine] : groups_->machines()) {
    if (absl::Status marked = Quarantine(id, why); !marked.ok()) return marked;
  }
  history_.NoteHandled(welcome.last_seen());
  return true;
}

absl::Status RollbackGuard::Quarantine(GroupId id, const std::string& why) {
  const pb::GroupRebuild mark =
      MarkAfterRollback(identity_->FindRebuild(id), id, why, clock_->WallMs());
  if (mark.step() != pb::GroupRebuild::ASKS) return absl::OkStatus();  // it is being emptied
  return rebuilds_->Quarantine(mark);
}

// A group that came after the image would pass for a new one, and its empty replica would vote.
absl::Status RollbackGuard::MarkForgottenGroups(const pb::PeerWelcome& welcome) {
  for (const GroupId id : welcome.shared_groups()) {
    if (id >= kGroupIdLimit || groups_->machines().contains(id)) continue;
    pb::GroupRebuild mark;
    mark.set_group(id);
    mark.set_step(pb::GroupRebuild::LEFT);
    mark.set_placed(true);
    mark.set_life(UnusedLife(0, clock_->WallMs()));
    if (absl::Status marked = identity_->RecordRebuild(mark); !marked.ok()) return marked;
  }
  return absl::OkStatus();
}

}  // namespace openefs::replication
