// Drives production's steps of rebuilding a damaged replica. A replica that is granted a
// rebuild is emptied by the next start, as in production after a crash at that step.
#include <utility>

#include "replication/node/multiraft/node_members.h"
#include "replication/node/rebuild/erase_replica.h"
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
  const auto write_log = [this](const replication::GroupWrite& write) {
    return machine_.log->Write({&write, 1});
  };
  return replication::EraseReplica(
      mark,
      {machine_.log->directory(), &Find(mark.group()).machine(), machine_.log->store(), write_log},
      nullptr);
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
  auto reply = replication::DemoteForRebuild(Find(asked.group()).group(), asked,
                                             MemberRecord(asked.from(), 0), absl::OkStatus());
  if (reply.has_value()) outbox_.Add(*std::move(reply));
}

void Process::OnRebuildReply(const pb::RaftMessage& reply) {
  pb::GroupRebuild& mark = machine_.rebuild_marks->at(reply.group());
  auto granted = replication::Granted(mark, machine_.id, reply);
  if (!granted.has_value()) return;
  mark = *std::move(granted);
  machine_.restart();
}

}  // namespace openefs::sim
