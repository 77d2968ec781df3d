// The process of one metadata node: production's event loop and groups on one log, with one thread
// and virtual time in place of the node's threads, log writer, log reader, appliers and workers.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/election_timeout.h"
#include "common/worker_pool.h"
#include "replication/node/group/event_loop.h"
#include "replication/node/group/voter_clocks.h"
#include "replication/node/interface/replica_node.h"
#include "replication/node/io/inbox.h"
#include "replication/node/io/log_writer.h"
#include "replication/node/io/outbox.h"
#include "replication/node/multiraft/node_health.h"
#include "tests/sim/node/machine.h"
#include "tests/sim/node/replica.h"

namespace openefs::sim {

class Process final : public replication::ReplicaNode,
                      private replication::EventLoop,
                      private replication::BatchSink {
 public:
  using Task = Machine::Task;

  explicit Process(Machine machine);
  ~Process() override;

  // Opens the log and begins. What production refuses is refused.
  absl::Status Start() override { return Start(false); }
  absl::Status Start(bool crash_in_it);

  // The machine loses power now: the log is left as a write under way makes it.
  void LosePower();

  // ---- from outside
  bool ReceiveSnapshot(const SnapshotParcel& parcel);
  void Receive(pb::RaftMessageBatch batch);
  void Execute(std::unique_ptr<pb::SegmentRequest> request, metadata::SegmentCallback done);

  const replication::raft::Raft& core(GroupId group) const;
  bool leads(GroupId group) const { return core(group).leads(); }
  // That the group's entries have reached here.
  int64_t time_ns(GroupId group) const;
  // Its log can no longer be written: it does nothing more until it is started again.
  bool failed() const { return failed_; }

  // ---- ReplicaNode, for the service and for operators
  void AddGroup(GroupId, replication::StateMachine*) override {}
  void Stop() override {}
  void Propose(GroupId group, std::string data,
               std::shared_ptr<replication::ProposalContext> context) override;
  void ReadBarrier(GroupId group, absl::AnyInvocable<void(absl::Status)> done) override;
  void AppendVolatile(GroupId group, VolatileEntry entry,
                      absl::AnyInvocable<void(absl::Status)> done) override;
  bool MayReadAtOnce(GroupId group) const override;
  std::optional<int64_t> VotersTimeNs(GroupId group) const override {
    return clocks_.TimeNs(group);
  }
  void SendDigests(GroupId group, const std::vector<replication::StateDigest>& digests) override;
  void Fail(GroupId group, absl::Status why) override;
  void ChangeMembers(GroupId group, replication::MemberChange change,
                     replication::MemberCallback done) override;
  void TransferLeadership(GroupId group, NodeId to, replication::MemberCallback done) override;
  void HandOver(int64_t /*timeout_ms*/) override {}
  replication::GroupStatus Status(GroupId group) const override;

  // All that the replicas have applied is in their stores.
  void Settle() const;
  replication::NodeState State() const override;

 private:
  // BatchSink
  void Send(NodeId to, pb::RaftMessageBatch batch) override;

  // EventLoop. Every turn touches all groups.
  replication::Group* Touch(GroupId id) override { return &Find(id).group(); }
  const std::vector<replication::Group*>& touched() const override { return groups_; }
  replication::StateMachine* MachineOf(GroupId id) override { return &Find(id).machine(); }
  void OnLocalNews(replication::LoopInput& in) override;
  void OnPeers(replication::LoopInput& in) override;
  void OnMemberRequest(replication::MemberRequest request) override;
  void OnProcessed(const replication::LoopOutput& out) override;
  void PublishLease(GroupId id, uint64_t until_us) override { readable_until_us_[id] = until_us; }
  void WriteLog(std::vector<replication::WriteTask> writes) override;
  void ReadLog(replication::ReadEntries read) override;

  // process_rebuild.cc
  absl::Status ResumeRebuilds();
  absl::Status EmptyReplica(const pb::GroupRebuild& mark);
  void OnLostEntries(const replication::GroupFailure& failure);
  void AskForRebuilds();
  void OnRebuildAsked(const pb::RaftMessage& asked);
  void OnRebuildReply(const pb::RaftMessage& reply);

  Replica& Find(GroupId group) const;
  void Tick();
  void TickHealth();
  void Tend();
  void Wake();
  void Turn();
  void WakeOthers();
  void WorkerTurn();
  void StartWrite();
  void FinishWrite();
  void Acknowledge(std::vector<replication::WriteTask> tasks);
  int64_t DiskDelay(int64_t usual_us);

  const Machine machine_;
  std::unique_ptr<WorkerPool> workers_;
  replication::VoterClocks clocks_;
  replication::InFlight in_flight_;  // outlives what holds its tickets
  replication::Inbox inbox_;
  replication::Outbox outbox_;
  std::vector<std::unique_ptr<Replica>> replicas_;
  std::vector<replication::Group*> groups_;                // of the replicas, once those are open
  std::map<GroupId, replication::GroupRebuild> rebuilds_;  // quarantined replicas

  std::map<GroupId, uint64_t> readable_until_us_;  // as of the last turn

  std::deque<replication::WriteTask> to_write_;
  std::vector<replication::WriteTask> writing_;
  bool failed_ = false;
  IoTimer write_timer_;
  replication::NodeHealth health_{machine_.id, kMinElectionTimeoutMs};

  uint64_t turns_ = 0;  // that the event loop took

  // Whether each of them is waiting for its moment already.
  bool turn_posted_ = false;
  bool worker_posted_ = false;
};

}  // namespace openefs::sim
