// A turn of a metadata node's event loop, without a thread, a clock or a network: in which order
// its groups hear what has come, and in which order what they make of it leaves. RaftNode takes
// such turns on threads, in a process of its own and in `openefs dev`; the simulator in virtual
// time.
#pragma once

#include <cstdint>
#include <vector>

#include "replication/node/group/group.h"
#include "replication/node/io/inbox.h"

namespace openefs::replication {

// One turn at a time.
class EventLoop {
 public:
  virtual ~EventLoop() = default;

 protected:
  // The first half of a turn.
  void Dispatch(LoopInput& in);
  // For OnPeers: a message for a group, of a peer that may say something.
  void Deliver(pb::RaftMessage&& message);
  // The second half. `full`: this node's disk is.
  void ProcessGroups(Outbox* outbox, bool full);

 private:
  // Null: it is not here. Otherwise it is among touched() for this turn.
  virtual Group* Touch(GroupId id) = 0;
  virtual const std::vector<Group*>& touched() const = 0;
  // Null: it is not here.
  virtual StateMachine* MachineOf(GroupId id) = 0;

  // What is the node's own affair. OnLocalNews: failures, placements and resets. OnPeers: hellos,
  // batches and all about snapshots.
  virtual void OnLocalNews(LoopInput& in) = 0;
  virtual void OnPeers(LoopInput& in) = 0;
  virtual void OnMemberRequest(MemberRequest request) = 0;
  // The groups have done their work, and nothing of it has left yet.
  virtual void OnProcessed(const LoopOutput& out) = 0;

  virtual void PublishLease(GroupId id, uint64_t readable_until_us) = 0;
  virtual void WriteLog(std::vector<WriteTask> writes) = 0;
  virtual void ReadLog(ReadEntries read) = 0;

  template <typename Request>
  void HandOn(std::vector<Request>& requests);
  void DeliverDigests(const pb::RaftMessage& message);
};

// Tells the other `members` of a group what this node's state machine has come to.
void SendDigestsTo(const std::vector<NodeId>& members, NodeId self, GroupId group,
                   const std::vector<StateDigest>& digests, Outbox* outbox);

}  // namespace openefs::replication
