#include "replication/node/group/event_loop.h"

#include <utility>

namespace openefs::replication {

template <typename Request>
void EventLoop::HandOn(std::vector<Request>& requests) {
  for (Request& request : requests) {
    if (Group* group = Touch(request.group)) {
      group->Add(std::move(request));
    } else {
      request.Drop("no such group here");
    }
  }
}

void EventLoop::Dispatch(LoopInput& in) {
  OnLocalNews(in);
  for (const PersistedWrite& write : in.persisted) Touch(write.group)->OnPersisted(write.write_id);
  for (ReadEntries& read : in.reads) Touch(read.group)->OnEntriesRead(std::move(read));
  for (const FlushedIndex& flushed : in.flushed) Touch(flushed.group)->OnFlushed(flushed.index);
  OnPeers(in);
  HandOn(in.proposals);
  HandOn(in.barriers);
  HandOn(in.volatiles);
  for (MemberRequest& request : in.members) OnMemberRequest(std::move(request));
}

void EventLoop::Deliver(pb::RaftMessage&& message) {
  if (message.type() == pb::RaftMessage::STATE_DIGEST) return DeliverDigests(message);
  Group* group = Touch(message.group());
  if (group == nullptr) return;
  if (message.type() == pb::RaftMessage::QUIET) return group->OnQuiet(message);
  if (message.type() == pb::RaftMessage::WAKE) return group->Wake();
  group->Step(std::move(message));
}

void EventLoop::DeliverDigests(const pb::RaftMessage& message) {
  StateMachine* const machine = MachineOf(message.group());
  if (machine == nullptr) return;
  std::vector<StateDigest> digests;
  for (const pb::StateDigest& digest : message.state_digests()) {
    digests.push_back({digest.index(), digest.hash()});
  }
  machine->OnPeerDigests(message.from(), digests);
}

void EventLoop::ProcessGroups(Outbox* outbox, bool full) {
  LoopOutput out;
  out.outbox = outbox;
  out.full = full;
  for (Group* group : touched()) group->Process(out);
  OnProcessed(out);
  // Before anybody hears what may end the lease.
  for (const Group* group : touched()) PublishLease(group->id(), group->ReadableUntilUs());
  WriteLog(std::move(out.writes));
  outbox->Send();
  for (ReadEntries& read : out.reads) ReadLog(std::move(read));
}

void SendDigestsTo(const std::vector<NodeId>& members, NodeId self, GroupId group,
                   const std::vector<StateDigest>& digests, Outbox* outbox) {
  pb::RaftMessage message;
  message.set_type(pb::RaftMessage::STATE_DIGEST);
  message.set_group(group);
  message.set_from(self);
  for (const StateDigest& digest : digests) {
    pb::StateDigest* added = message.add_state_digests();
    added->set_index(digest.index);
    added->set_hash(digest.hash);
  }
  for (const NodeId member : members) {
    message.set_to(member);
    if (member != self) outbox->Add(pb::RaftMessage(message));
  }
  outbox->Send();
}

}  // namespace openefs::replication
