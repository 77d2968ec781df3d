// RaftNode: implements ReplicaNode with an event loop (event_loop.h). Each turn hands what came to
// those whose duty it is, has the groups that it touched process it, and sends and writes what
// comes out.
//
//   Propose, ReadBarrier, transport -> Inbox -> loop: Group::Process -> LogWriter, Outbox, Applier
//                                        ^---- persisted, flushed, read ----'
//
//   Peers          who is who, who is alive        NodeSnapshots  which are sent, what has come
//   NodeGroups     what is open, touched, awake    NodeRebuilds   groups here that are emptied
//   NodeMembers    who may leave, who has left     NodeRoom       how much log is kept, full disks
//   NodeQuiet      whose groups need no heartbeat  NodeHealth     a sick disk must not lead
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "common/disk/disk_probe.h"
#include "common/mutex.h"
#include "replication/node/group/event_loop.h"
#include "replication/node/interface/replica_node.h"
#include "replication/node/io/in_flight.h"
#include "replication/node/io/inbox.h"
#include "replication/node/io/log_reader.h"
#include "replication/node/io/log_writer.h"
#include "replication/node/multiraft/node_groups.h"
#include "replication/node/multiraft/node_health.h"
#include "replication/node/multiraft/node_members.h"
#include "replication/node/multiraft/node_quiet.h"
#include "replication/node/multiraft/node_room.h"
#include "replication/node/multiraft/node_snapshots.h"
#include "replication/node/peers/peers.h"
#include "replication/node/rebuild/node_rebuilds.h"
#include "replication/node/rebuild/rollback_guard.h"

namespace openefs::replication {

class RaftNode final : public ReplicaNode, private EventLoop {
 public:
  RaftNode(ReplicaNodeOptions options, Transport* transport, const Clock* clock);
  ~RaftNode() override { Stop(); }

  void AddGroup(GroupId group, StateMachine* machine) override;
  absl::Status Start() override;
  void Stop() override;
  void Place(GroupPlacement placement) override { inbox_->AddPlacement(std::move(placement)); }
  void Propose(GroupId group, std::string data, std::shared_ptr<ProposalContext> context) override;
  void ReadBarrier(GroupId group, absl::AnyInvocable<void(absl::Status)> done) override;
  void AppendVolatile(GroupId group, VolatileEntry entry,
                      absl::AnyInvocable<void(absl::Status)> done) override;
  bool MayReadAtOnce(GroupId group) const override;
  std::optional<int64_t> VotersTimeNs(GroupId group) const override {
    return clocks_.TimeNs(group);
  }
  void SetFull(bool full) override { room_.SetFull(full); }
  bool LacksRoom(GroupId group) const override { return room_.Lacks(group); }
  void SendDigests(GroupId group, const std::vector<StateDigest>& digests) override;
  void Fail(GroupId group, absl::Status why) override;
  void Rebuild(GroupId group, absl::Status why) override;
  absl::StatusOr<std::vector<raft::Entry>> LogEntries(GroupId group, uint64_t from,
                                                      size_t max_entries,
                                                      size_t max_bytes) const override {
    return store_->Read(group, from, max_entries, max_bytes);
  }
  std::optional<pb::DiskStamp> DurableStamp() const override { return rollback_->DurableStamp(); }
  GroupStatus Status(GroupId group) const override;
  NodeState State() const override;
  void ChangeMembers(GroupId group, MemberChange change, MemberCallback done) override;
  void TransferLeadership(GroupId group, NodeId to, MemberCallback done) override;
  void HandOver(int64_t timeout_ms) override;

 private:
  absl::Status OpenLog();
  absl::Status OpenPeers();
  void MakeParts(Identity* identity);
  absl::Status OpenGroups();
  absl::Status OpenGroup(GroupId id);
  void Receive();

  // The loop's own thread.
  void Run();

  // In a turn of the loop: on its own thread, or on one that takes a turn in its place (inbox.h).
  void BeginTurn(LoopInput& in);
  void EndTurn();
  void Tick();
  void OnWelcome(const HelloAnswer& answer, int64_t now_ms);
  void OnMessage(pb::RaftMessage&& message);
  void OnRebuildAsked(const pb::RaftMessage& asked);
  void OnFailure(const GroupFailure& failure);
  void OnPlacement(const GroupPlacement& placement);
  void TickPeers();
  void TickHealth();
  int64_t DiskLatencyMs() const;
  std::string DescribeDisk() const;
  void PublishStatus(GroupId id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(status_mu_);
  void PublishStatuses();
  std::vector<GroupId> LedGroups() const;
  void PublishState(const absl::Status& fatal);
  // Unless `why` is OK: this node takes no part any more.
  void GiveUpIf(const absl::Status& why);

  // EventLoop
  Group* Touch(GroupId id) override { return groups_->Touch(id); }
  const std::vector<Group*>& touched() const override { return groups_->touched(); }
  StateMachine* MachineOf(GroupId id) override;
  void OnLocalNews(LoopInput& in) override;
  void OnPeers(LoopInput& in) override;
  void OnMemberRequest(MemberRequest request) override;
  void OnProcessed(const LoopOutput& out) override;
  void PublishLease(GroupId id, uint64_t readable_until_us) override;
  void WriteLog(std::vector<WriteTask> writes) override { writer_->Submit(std::move(writes)); }
  void ReadLog(ReadEntries read) override { reader_->Submit(std::move(read)); }

  // Constant after Start.
  const ReplicaNodeOptions options_;
  Transport* const transport_;
  const Clock* const clock_;
  std::vector<std::atomic<uint64_t>> readable_until_us_;  // by group; written by the loop
  std::map<GroupId, absl::Status> condemned_;             // before Start
  bool started_ = false;
  std::atomic<bool> running_{false};  // since Start

  NodeGroups::Machines machines_;  // once the loop runs, in its turns only
  VoterClocks clocks_;
  InFlight in_flight_;
  const std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();  // answers may come late
  NodeRoom room_;
  IoTimer tick_timer_;  // from one tick to the next

  // Made by Start, each on those above it.
  std::unique_ptr<LogStore> store_;
  std::unique_ptr<Peers> peers_;
  std::unique_ptr<LogReader> reader_;
  std::unique_ptr<LogWriter> writer_;
  std::unique_ptr<NodeGroups> groups_;
  std::unique_ptr<NodeQuiet> quiet_;
  std::unique_ptr<NodeMembers> members_;
  std::unique_ptr<NodeSnapshots> snapshots_;
  std::unique_ptr<NodeRebuilds> rebuilds_;
  std::unique_ptr<DiskProbe> probe_;  // null where all nodes share one disk
  std::unique_ptr<RollbackGuard> rollback_;

  // In a turn of the loop only, once it runs.
  bool gave_up_ = false;
  bool groups_opened_ = false;
  std::unique_ptr<Outbox> outbox_;
  NodeHealth health_{options_.node_id, options_.election_ticks* options_.tick_ms};
  absl::Status log_failure_;
  std::map<GroupId, absl::Status> store_failures_;

  mutable Mutex status_mu_;
  std::map<GroupId, GroupStatus> statuses_ ABSL_GUARDED_BY(status_mu_);
  NodeState state_ ABSL_GUARDED_BY(status_mu_);

  std::thread loop_;
};

}  // namespace openefs::replication
