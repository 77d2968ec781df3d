// Group: one Raft group as the event loop of its node sees it: the pure core, and around it what
// connects it to the rest. Everything here runs in a turn of the loop.
//
//   GroupCallers, messages, ticks, Membership -> core -> Ready -> log writer, outbox, Applier
//
//   GroupCallers  who waits for an answer     GroupSnapshots  sent and taken
//   Membership    who belongs to it           GroupLog        what of the log is kept
//   Applier       its state machine           GroupQuiet      whether it needs heartbeats
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/ids.h"
#include "common/metrics/metrics.h"
#include "replication/node/group/applier.h"
#include "replication/node/group/group_callers.h"
#include "replication/node/group/group_log.h"
#include "replication/node/group/group_quiet.h"
#include "replication/node/group/group_snapshots.h"
#include "replication/node/group/voter_clocks.h"
#include "replication/node/interface/membership.h"
#include "replication/node/interface/replica_node.h"
#include "replication/node/io/inbox.h"
#include "replication/node/io/log_writer.h"
#include "replication/node/io/outbox.h"
#include "replication/raft/raft.h"

namespace openefs::replication {

struct ConfigurationChange {
  GroupId group = 0;
  raft::Ready::ConfigurationNews news;
};

// What the groups of a node produce in one turn of the loop.
struct LoopOutput {
  std::vector<WriteTask> writes;
  std::vector<ReadEntries> reads;  // entries still to be read
  std::vector<ConfigurationChange> configurations;
  Outbox* outbox = nullptr;
  bool full = false;  // this node's disk is: said with every answer to a heartbeat
};

class Group {
 public:
  // `clocks` are those of the node.
  Group(GroupId id, raft::RaftOptions options, raft::DurableState durable, StateMachine* machine,
        Inbox* inbox, VoterClocks* clocks, FlushPace flush_pace,
        GroupSnapshots::Options snapshots = {});

  // Before Start: how often this replica was rebuilt (group_rebuild.h).
  void SetLife(uint64_t life) { membership_.SetLife(core_, life); }
  // Before Start: where this replica's part of the volatile log outlives the process. Called in a
  // turn before what it says goes out.
  using KeepVolatile = std::function<void(const raft::VolatileLog&)>;
  void SetKeepVolatile(KeepVolatile keep) { keep_volatile_ = std::move(keep); }

  // As Raft's.
  void SetMemoryLimits(size_t cache_bytes, size_t max_unapplied_bytes) {
    core_.SetMemoryLimits(cache_bytes, max_unapplied_bytes);
  }

  // Begins to apply. A lone voter need not wait for an election.
  void Start(WorkerPool* appliers);
  // In place of Start, for the simulator: no thread is made; ApplyQueued does the applier's work
  // and returns false if there was none.
  void StartWithoutThread();
  bool ApplyQueued() { return applier_.RunQueued(); }
  // Everything that waits here is dropped.
  void Stop();

  // ---- input; Process then acts on all of it at once ----
  template <typename Request>
  void Add(Request request) {
    Wake();
    callers_.Add(std::move(request));
  }
  void Add(MemberRequest request);
  void Step(pb::RaftMessage&& message);
  void Tick();
  // With read leases, before the input of each turn: ReadLeaseTimeUs, read after all of it came.
  void OnTime(uint64_t now_us) { core_.OnTime(now_us); }
  void OnPersisted(uint64_t write_id);
  void OnQuiet(const pb::RaftMessage& message);
  // Heartbeats are wanted again; anything that is asked of the group wakes it too.
  void Wake() { quiet_.Wake(); }
  // The leader's node is gone, and the group was quiet for at least this many ticks of its silence.
  void WakeAfter(int ticks);
  void OnEntriesRead(ReadEntries read);
  void OnFlushed(uint64_t index) { log_.OnFlushed(index); }
  void OnSnapshotInstalled();
  // This replica does not take part any more.
  void Fail(const absl::Status& why);
  // After Fail, any thread: returns when its state machine is not called any more.
  void StopApplying() { applier_.Stop(); }
  // Before Fail, if it leads: lets another stand for election at once.
  void PassOnLeadership(Outbox& outbox);
  // In which life the configuration in effect knows a member.
  uint64_t LifeOf(NodeId node) const { return membership_.LifeOf(node); }
  // As Membership::Demote.
  absl::StatusOr<bool> Demote(const pb::ReplicaMember& member);

  void Process(LoopOutput& out);

  // Asks the state machine for a flush if that would let log be deleted.
  void FlushIfItHelps();
  // Asks the state machine for a flush if anything was applied since the last one.
  void FlushIfBehind();

  // The log has grown too large for followers that are behind: entries below `below` go unless a
  // snapshot on its way needs them, those below `below_anyway` go in any case.
  void LimitLog(uint64_t below, uint64_t below_anyway) { log_.Limit(below, below_anyway); }

  GroupSnapshots& snapshots() { return snapshots_; }
  bool failed() const { return failed_; }
  uint64_t applied_index() const { return applier_.applied_index(); }
  const IoTimer& apply_timer() const { return applier_.timer(); }

  // Until when (ReadLeaseTimeUs) the state machine may be read without a barrier; 0: not at all.
  // After Process. What it said before is void as soon as the messages of that turn are sent.
  uint64_t ReadableUntilUs() const;

  // With every tick of one that is awake: goes quiet if nothing is outstanding among those alive.
  void MaybeGoQuiet(const std::function<bool(NodeId)>& alive);
  bool quiet() const { return quiet_.quiet(); }

  GroupId id() const { return id_; }
  GroupStatus Status() const;
  const raft::Raft& core() const { return core_; }  // for checkers

  bool dirty = false;  // has input that Process has not seen

 private:
  bool NothingOutstanding() const;
  void HearClock(const pb::RaftMessage& message);
  void TellClock(pb::RaftMessage* message) const;
  void LoseLeadership();
  void NoteRole();
  bool TellsOfLostEntries(const pb::RaftMessage& message) const;
  void HandOut(raft::Ready ready, LoopOutput& out);
  void HandOutWrites(raft::Ready& ready, LoopOutput& out);
  void HandOutCommitted(raft::Ready& ready);
  bool MayHold(const raft::Ready& ready) const;
  std::vector<ApplyTask::Item> TakeHeld();
  void SubmitHeld();

  const GroupId id_;
  Inbox* const inbox_;
  VoterClocks* const clocks_;
  raft::Raft core_;
  Applier applier_;
  GroupCallers callers_;
  Membership membership_;
  GroupSnapshots snapshots_;
  GroupLog log_;
  GroupQuiet quiet_;
  KeepVolatile keep_volatile_;
  bool failed_ = false;
  bool ticked_ = false;  // since the last Process

  // What the state machine was told.
  uint64_t handed_out_;                // entries up to here went to the applier, or are in held_
  std::vector<ApplyTask::Item> held_;  // committed, not proposed here, not yet with the applier
  size_t held_bytes_ = 0;
  uint64_t announced_term_ = 0;  // that it leads this term; 0: it does not lead

  // What was logged last.
  raft::Role noted_role_ = raft::Role::kFollower;
  NodeId noted_leader_ = 0;
  uint64_t noted_term_ = 0;
  metrics::Counter& elections_metric_;
  metrics::Gauge& leads_metric_;
  metrics::Gauge& commit_metric_;
  metrics::Gauge& applied_metric_;
};

}  // namespace openefs::replication
