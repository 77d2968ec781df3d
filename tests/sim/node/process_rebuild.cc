// Rebuilding a damaged replica, as NodeRebuilds and NodeMembers do it. A replica that is granted a
// rebuild is emptied by the next start, as in production after a crash at that step.
#include <utility>

#include "replication/node/snapshot/snapshot_files.h"
#include "tests/sim/kernel/violation.h"
#include "tests/sim/node/process.h"

namespace openefs::sim {

absl::Status Process::ResumeRebuilds() {
  constexpr int64_t kFirstRetryMs = 100;
  for (auto& [id, mark] : *machine_.rebuild_marks) {
    if (mark.step() == pb::GroupRebuild::ASKS) rebuilds_.try_emplace(id, mark, kFirstRetryMs);
    if (mark.step() != pb::GroupRebuild::RESETS) continue;
    if (auto status = EmptyReplica(mark); !status.ok()) return status;
    mark.set_step(pb::GroupRebuild::DONE);
    machine_.counts->Add("replicas emptied for a rebuild");
  }
  return absl::OkStatus();
}

absl::Status Process::EmptyReplica(const pb::GroupRebuild& mark) {
  const auto members =
      replication::raft::DecodeConfiguration(mark.configuration().SerializeAsString());
  if (!members.has_value()) return absl::DataLossError("the grant has no configuration");
  const auto log = machine_.log->store()->Load(mark.group(), UINT64_MAX);
  if (!log.ok()) return log.status();
  replication::GroupWrite reset;
  reset.group = mark.group();
  reset.reset = replication::raft::SnapshotMeta{0, 0, *members};
  reset.hard_state = replication::HardStateAfter(mark, log->hard_state);
  absl::Status status = replication::FinishInstall(
      replication::SnapshotPaths(machine_.log->directory(), mark.group()));
  if (status.ok()) status = Find(mark.group()).machine().Clear();
  return status.ok() ? machine_.log->Write({&reset, 1}) : status;
}

// A heartbeat from before the demotion that the network has held back makes an emptied learner
// believe that it lost entries. It is rebuilt once more. Any other loss is a violation.
void Process::OnLostEntries(const replication::GroupFailure& failure) {
  const auto mark = machine_.rebuild_marks->find(failure.group);
  if (mark == machine_.rebuild_marks->end() ||
      core(failure.group).log().last_index() >= mark->second.votes_from_index()) {
    throw Violation("a log lost its end: " + failure.why.ToString());
  }
  machine_.counts->Add("rebuilds repeated after a late heartbeat");
  mark->second = replication::MarkToRebuild(&mark->second, failure.group, "late heartbeat",
                                            machine_.clock->WallMs());
  machine_.restart();
}

void Process::AskForRebuilds() {
  for (auto& [id, rebuild] : rebuilds_) {
    // By this wall clock, the hourly limit on rebuilds never applies.
    auto request = rebuild.Request(machine_.id, machine_.clock->MonotonicMs(), INT64_MAX / 2);
    if (!request.has_value()) continue;
    for (NodeId peer = 1; machine_.exists(peer); ++peer) {
      request->set_to(peer);
      if (peer != machine_.id) outbox_.Add(pb::RaftMessage(*request));
    }
  }
}

// Production also waits until a quorum of the others is up, which safety must not depend on.
void Process::OnRebuildAsked(const pb::RaftMessage& asked) {
  replication::Group& group = Find(asked.group()).group();
  const replication::raft::Raft& core = group.core();
  if (group.failed() || !core.leads()) return;
  if (!group.Demote(MemberRecord(asked.from(), asked.life())).value_or(false)) return;
  pb::RaftMessage reply = asked;
  reply.set_type(pb::RaftMessage::REBUILD_REPLY);
  reply.set_from(machine_.id);
  reply.set_to(asked.from());
  reply.set_term(core.term());
  reply.set_log_index(core.configuration_index());
  reply.mutable_configuration()->ParseFromString(
      replication::raft::EncodeConfiguration(core.configuration()));
  outbox_.Add(std::move(reply));
}

void Process::OnRebuildReply(const pb::RaftMessage& reply) {
  pb::GroupRebuild& mark = machine_.rebuild_marks->at(reply.group());
  auto granted = replication::Granted(mark, machine_.id, reply);
  if (!granted.has_value()) return;
  mark = *std::move(granted);
  machine_.restart();
}

}  // namespace openefs::sim
