#include "replication/node/rebuild/quorum_recovery.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "replication/node/multiraft/node_snapshots.h"
#include "replication/node/snapshot/snapshot_files.h"

namespace openefs::replication {
namespace {

constexpr int kEpochShift = 32;

}  // namespace

absl::Status ReplayInto(StateMachine* machine, const std::vector<raft::Entry>& entries) {
  for (const raft::Entry& entry : entries) {
    CommittedEntry committed{.index = entry.index, .term = entry.term};
    committed.recovered = entry.kind == raft::EntryKind::kVolatile;
    if (entry.data != nullptr && (committed.recovered || entry.kind == raft::EntryKind::kNormal)) {
      committed.data = *entry.data;
    }
    if (absl::Status applied = machine->Apply({&committed, 1}); !applied.ok()) return applied;
  }
  return absl::OkStatus();
}

uint64_t EpochOf(uint64_t term) { return term >> kEpochShift; }

uint64_t FirstTermOfNewEpoch(uint64_t term, int64_t wall_ms, NodeId self) {
  constexpr int64_t kUnixSecondsAt2020 = 1'577'836'800;
  constexpr uint64_t kResidues = 16;
  const uint64_t seconds = std::max<int64_t>(wall_ms / 1'000 - kUnixSecondsAt2020, 0);
  uint64_t epoch = std::max(EpochOf(term) + 1, seconds);
  while (epoch % kResidues != self % kResidues) ++epoch;
  return epoch << kEpochShift;
}

bool MayDropReplica(const GroupStatus& system, const GroupStatus& replica, NodeId self) {
  if (system.leader == 0) return false;
  const bool was_recovered = EpochOf(system.term) != 0;
  return !was_recovered ||
         (replica.rebuild.empty() && !replica.configuration.IsIncomingVoter(self));
}

bool IsFencedBy(const raft::Raft& replica, const pb::RaftMessage& message) {
  if (EpochOf(message.term()) <= EpochOf(replica.term())) return false;
  // A new member has neither a past nor a vote.
  return replica.term() != 0 || replica.configuration().IsVoter(replica.id());
}

absl::StatusOr<QuorumRecovery> QuorumRecovery::Open(const ReplicaNodeOptions& options,
                                                    const Clock* clock) {
  if (!Identity::Exists(options.directory)) {
    return absl::NotFoundError(absl::StrCat(options.directory, " holds no Raft log"));
  }
  const auto on_damage = [](const absl::Status& damage) {
    return absl::DataLossError(
        absl::StrCat(damage.message(), "; start the node once, which sets the damaged log aside"));
  };
  auto log = LogStore::Open({.directory = options.directory,
                             .node_id = options.node_id,
                             .cluster_id = options.cluster_id,
                             .node_key = options.node_key,
                             .on_damage = on_damage});
  if (!log.ok()) return log.status();
  auto identity = Identity::Open(options.directory, options.node_id, SystemRandom::Get());
  if (!identity.ok()) return identity.status();
  QuorumRecovery recovery;
  recovery.options_ = options;
  recovery.clock_ = clock;
  recovery.log_ = *std::move(log);
  recovery.identity_ = *std::move(identity);
  return recovery;
}

absl::StatusOr<QuorumRecovery::Survey> QuorumRecovery::Inspect(GroupId group,
                                                               uint64_t applied_index) const {
  auto log = log_->Load(group, applied_index + 1);
  if (!log.ok()) return log.status();
  if (applied_index + 1 < log->contents.first_index) {
    return absl::DataLossError(absl::StrCat("the store ends at entry ", applied_index,
                                            ", but the log begins at ", log->contents.first_index));
  }
  Survey survey;
  survey.members =
      log->configurations.empty() ? log->configuration : log->configurations.rbegin()->second;
  if (survey.members.voters.empty()) survey.members = MembersOnRecord(group);
  survey.last_index = std::max(applied_index, log->contents.last_index);
  if (log->contents.last_index >= applied_index) {
    const auto& terms = log->contents.terms;
    survey.last_term = terms.empty() ? log->contents.previous_term : terms.back().term;
  }
  survey.commit_index = std::clamp(log->hard_state.commit, applied_index, survey.last_index);
  survey.unapplied = std::move(log->contents.recent);
  const pb::GroupRebuild* const mark = identity_->FindRebuild(group);
  if (mark != nullptr && mark->step() != pb::GroupRebuild::DONE) survey.quarantine = mark->why();
  return survey;
}

// For a log that was set aside with its configurations. A placed group gets its members back from
// the system group.
raft::Configuration QuorumRecovery::MembersOnRecord(GroupId group) const {
  raft::Configuration members;
  members.voters = {options_.node_id};
  if (identity_->WasPlaced(group)) return members;
  const auto peers = absl::c_count_if(identity_->members(),
                                      [](const auto& each) { return !each.second.removed(); });
  for (auto [node, member] : identity_->members()) {
    const bool votes = absl::c_linear_search(identity_->first_voters(), node);
    // The second host of a cluster that began on one waits for a third.
    member.set_standby(!votes && peers == 1 && member.az() != options_.az);
    member.set_observer(!votes && !member.standby());
    if (member.removed() || (member.observer() && group != kSystemGroup)) continue;
    (votes ? members.voters : members.learners).push_back(node);
    members.notes[node] = member.SerializeAsString();
  }
  return raft::Normalized(std::move(members));
}

raft::Configuration QuorumRecovery::AsOnlyVoter(raft::Configuration members, uint64_t life) const {
  members.learners = members.Members();
  std::erase(members.learners, options_.node_id);
  members.voters = {options_.node_id};
  members.voters_outgoing.clear();
  for (auto& [node, note] : members.notes) {
    pb::ReplicaMember member;
    if (!member.ParseFromString(note) || member.replaces() != options_.node_id) continue;
    member.clear_replaces();
    note = member.SerializeAsString();
  }
  pb::ReplicaMember self;
  self.set_node_id(options_.node_id);
  self.set_incarnation(identity_->incarnation());
  self.set_address(options_.address);
  self.set_az(options_.az);
  self.set_life(life);
  members.notes[options_.node_id] = self.SerializeAsString();
  return raft::Normalized(std::move(members));
}

absl::Status QuorumRecovery::ResetLog(GroupId group, uint64_t index, raft::Configuration members) {
  const auto log = log_->Load(group, UINT64_MAX);
  if (!log.ok()) return log.status();
  const uint64_t term =
      FirstTermOfNewEpoch(log->hard_state.term, clock_->WallMs(), options_.node_id);
  GroupWrite write;
  write.group = group;
  write.reset = raft::SnapshotMeta{index, term, std::move(members)};
  write.hard_state = {term, options_.node_id, index};
  return log_->Write({&write, 1});
}

absl::Status QuorumRecovery::Recover(GroupId group, StateMachine* machine,
                                     const std::function<absl::StatusOr<uint64_t>()>& advance) {
  absl::Status status = NodeSnapshots::Recover(group, options_.directory, machine, log_.get());
  if (!status.ok()) return status;
  const absl::StatusOr<Survey> survey = Inspect(group, machine->AppliedIndex());
  if (!survey.ok()) return survey.status();

  const pb::GroupRebuild* const before = identity_->FindRebuild(group);
  pb::GroupRebuild mark;
  mark.set_group(group);
  mark.set_step(pb::GroupRebuild::ASKS);
  mark.set_life(before == nullptr ? 1 : before->life() + 1);
  mark.set_placed(identity_->WasPlaced(group));
  mark.set_why("`openefs cluster recover` was interrupted; run it again");
  status = identity_->RecordRebuild(mark);
  if (status.ok()) status = ReplayInto(machine, survey->unapplied);
  if (!status.ok()) return status;

  const absl::StatusOr<uint64_t> index = advance();
  if (!index.ok()) return index.status();
  status = RemoveTree(absl::StrCat(options_.directory, "/volatile-", group));
  if (status.ok()) status = ResetLog(group, *index, AsOnlyVoter(survey->members, mark.life()));
  if (!status.ok()) return status;
  mark.set_step(pb::GroupRebuild::DONE);
  mark.clear_why();
  return identity_->RecordRebuild(mark);
}

}  // namespace openefs::replication
