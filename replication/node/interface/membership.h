// Membership: changes of one group's members and of its leader, from request to outcome. Stands
// between those who ask (operators, a node that shuts down) and the pure core, which takes one
// change at a time. In a turn of the loop only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "proto/raft.pb.h"
#include "replication/raft/raft.h"

namespace openefs::replication {

// One of the two.
struct MemberChange {
  // A replica that has nothing yet: becomes a learner, and by itself a voter when it has caught up.
  // Where a group moves, the voter that it `replaces` goes in the same step. A member that is named
  // in a later `life` is rebuilt (group_rebuild.h). An `observer` stays a learner until it is added
  // again as none. A `standby` waits for a second learner while the group has one voter, because
  // two voters are less available than one.
  pb::ReplicaMember add;
  NodeId remove = 0;  // 0: nobody
};

// FAILED_PRECONDITION: this replica does not lead; the message is the leader's node id, or empty.
// INVALID_ARGUMENT: it makes no sense, ever. UNAVAILABLE: not now, nothing has changed. UNKNOWN:
// leadership went before the outcome was known; asking again finds out.
using MemberCallback = absl::AnyInvocable<void(absl::Status)>;

// In which life the configuration knows its members; those it does not name are in their first, 0.
std::map<NodeId, uint64_t> LivesIn(const raft::Configuration& configuration);

class Membership {
 public:
  Membership(GroupId group, const raft::Configuration& now) : group_(group), lives_(LivesIn(now)) {}

  // How often this replica was rebuilt (group_rebuild.h); what it says goes with that number.
  void SetLife(const raft::Raft& core, uint64_t life);
  uint64_t life() const { return life_; }
  // In which life the configuration in effect knows a member.
  uint64_t LifeOf(NodeId node) const;
  // Whether a message tells of a log that its sender has no more.
  bool IsStale(const pb::RaftMessage& message) const;
  // Another configuration is in effect, or committed.
  void OnConfiguration(raft::Raft& core, const raft::Ready::ConfigurationNews& news);

  // `done` when the change is committed (of an addition: that it is a learner). Asking for what is
  // so already is OK.
  void Change(MemberChange change, MemberCallback done);
  // `to` 0: the voter that has most. `done` when this replica leads no more.
  void Transfer(NodeId to, MemberCallback done);

  // As Change, for a member whose replica is to be rebuilt, in the life that `member` names. True:
  // it is a learner in that life, committed. Otherwise that is begun if it can be, and asking again
  // finds out: nothing is remembered here, so that a new leader goes on where the last one stopped.
  // INVALID_ARGUMENT: it is no member. FAILED_PRECONDITION: it is the only voter.
  absl::StatusOr<bool> Demote(raft::Raft& core, pb::ReplicaMember member) const;

  // Once per turn of the loop in which something happened: asks the core for what can be done now
  // and answers what is done.
  void Advance(raft::Raft& core);
  // Once per tick: learners that have caught up become voters, requests that wait too long end.
  void Tick(raft::Raft& core);
  // The replica stops.
  void Drop(const absl::Status& why);

  bool idle() const { return changes_.empty() && !transfer_.has_value(); }

 private:
  struct ChangeRequest {
    MemberChange change;
    MemberCallback done;
    bool proposed = false;
    int ticks = 0;
  };
  struct TransferRequest {
    NodeId to = 0;
    MemberCallback done;
    bool started = false;
    int ticks = 0;
  };

  bool AdvanceChange(raft::Raft& core, ChangeRequest& request);
  bool AdvanceTransfer(raft::Raft& core, TransferRequest& request);

  const GroupId group_;
  uint64_t life_ = 0;
  bool learns_again_ = false;         // was rebuilt, and is no voter yet
  std::map<NodeId, uint64_t> lives_;  // of the others; none: 0

  std::deque<ChangeRequest> changes_;  // one at a time, in order
  std::optional<TransferRequest> transfer_;
};

// The configuration that `change` asks for: nothing if `now` is that already. INVALID_ARGUMENT: it
// makes no sense. FAILED_PRECONDITION: the only voter cannot begin anew.
absl::StatusOr<std::optional<raft::Configuration>> TargetOf(const raft::Configuration& now,
                                                            const MemberChange& change);

// The configuration in which a learner of `now` that has caught up, as `caught_up` says, is a voter
// in place of whom it replaces. Beside a standby, a sole voter gets two more at once. Nothing: none
// has, or only one of those two.
std::optional<raft::Configuration> Promoted(const raft::Configuration& now,
                                            const std::function<bool(NodeId)>& caught_up);

// Whether the node is a learner that is not to become a voter.
bool IsObserver(const raft::Configuration& configuration, NodeId node);
// Whether the node is a learner that was added as a standby.
bool IsStandby(const raft::Configuration& configuration, NodeId node);

// What the configuration says of its members.
std::vector<pb::ReplicaMember> MembersIn(const raft::Configuration& configuration);

}  // namespace openefs::replication
