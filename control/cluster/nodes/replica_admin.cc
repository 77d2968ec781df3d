#include "control/cluster/nodes/replica_admin.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/calls/channel.h"
#include "common/return_if_error.h"
#include "control/cluster/nodes/quorum.h"

namespace openefs::control {
namespace {

// The leader itself gives up after 10 s.
constexpr int64_t kAskTimeoutMs = 15'000;
constexpr int kMaxAsks = 60;
constexpr int64_t kAskAgainMs = 500;
constexpr int64_t kLookAgainMs = 500;
constexpr int kMaxElectionLooks = 20;
// A new replica copies everything the others have: hours, when that is much. Whoever stops waiting
// may ask again, the change goes on meanwhile.
constexpr int kMaxLooks = 24 * 3600 * 2;

bool Has(const google::protobuf::RepeatedField<uint32_t>& nodes, NodeId node) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

// What is still missing until `node` is a voter and `replaced` is none: "" nothing.
std::string Missing(const pb::MetadataNodeStatus::Group& group, NodeId node, NodeId replaced) {
  const auto match = group.match_index().find(node);
  const uint64_t have = match == group.match_index().end() ? 0 : match->second;
  if (Has(group.standbys(), node) && group.learners_size() == 1 && replaced == 0) {
    return absl::StrCat("node ", node, " is a standby, and votes once a third node has joined");
  }
  if (Has(group.learners(), node)) {
    return absl::StrCat("node ", node, " is catching up: at entry ", have, " of ",
                        group.last_index(),
                        Has(group.need_snapshot(), node) ? ", receiving a snapshot" : "");
  }
  if (!Has(group.voters(), node)) return absl::StrCat("node ", node, " is not a member yet");
  if (group.voters_outgoing_size() > 0) return "the change of voters is in progress";
  if (Has(group.voters(), replaced)) return absl::StrCat("node ", replaced, " is still a voter");
  return group.configuration_committed() ? "" : "the change is not committed yet";
}

// What is still missing until `node` is no member: "" nothing.
std::string MissingUntilOut(const pb::MetadataNodeStatus::Group& group, NodeId node) {
  if (MembersOf(group).contains(node)) {
    return absl::StrCat("node ", node, " is still a member",
                        IsPlacedGroup(group.group()) ? "; a control node moves its replica" : "");
  }
  return group.configuration_committed() ? "" : "the change is not committed yet";
}

}  // namespace

ReplicaAdmin::ReplicaAdmin(const std::map<NodeId, std::string>& addresses,
                           calls::SecurityPtr security, Tell tell,
                           std::shared_ptr<StopSignal> signal)
    : MetadataNodes(addresses, std::move(security)),
      tell_(std::move(tell)),
      signal_(std::move(signal)) {}

absl::Status ReplicaAdmin::Find() {
  Refresh(signal_);
  AwaitSlowNodes(signal_);
  if (!Groups().empty()) return absl::OkStatus();
  return absl::UnavailableError("no metadata replica that is in service answers");
}

absl::Status ReplicaAdmin::AwaitLeaders() {
  for (int i = 0; !Serve(); ++i) {
    if (i == kMaxElectionLooks)
      return absl::UnavailableError("group 0 or 1 has no leader: is a majority up?");
    if (!signal_->Sleep(kLookAgainMs)) return absl::CancelledError("stopping");
    Refresh(signal_);
  }
  return absl::OkStatus();
}

absl::StatusOr<pb::MetadataNodeStatus::Group> ReplicaAdmin::AwaitSystemGroup() {
  if (!LeadersViews().contains(kSystemGroup)) OPENEFS_RETURN_IF_ERROR(AwaitLeaders());
  return LeadersView(kSystemGroup);
}

absl::StatusOr<pb::MetadataNodeStatus> ReplicaAdmin::FindNewNode(NodeId node,
                                                                 const std::string& address) {
  if (!address.empty()) Know(node, address);
  calls::Channel* const channel = ChannelTo(node);
  if (channel == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat(
        "node ", node, " is not in metadata_nodes of the configuration; pass its --address"));
  }
  const std::string where = absl::StrCat("node ", node, " at ", addresses().at(node));
  absl::StatusOr<pb::MetadataNodeStatus> status = AskMetadataNode(*channel);
  if (!status.ok()) {
    return absl::UnavailableError(absl::StrCat(where, " does not answer: start it first"));
  }
  if (status->node_id() != node) {
    return absl::FailedPreconditionError(
        absl::StrCat(where, " says that it is node ", status->node_id()));
  }
  if (status->cluster_id() != cluster_id()) {
    return absl::FailedPreconditionError(absl::StrCat(where, " belongs to another cluster"));
  }
  if (!status->failure().empty()) return absl::FailedPreconditionError(status->failure());
  return status;
}

absl::Status ReplicaAdmin::AskNode(NodeId node, const pb::MetadataAdminRequest& request) {
  calls::Channel* const channel = ChannelTo(node);
  if (channel == nullptr) return absl::UnavailableError("no leader");
  return StopSignal::Wait<absl::Status>(signal_, [&](auto done) {
    channel->Call(calls::Method::kMetadataAdmin, {request.SerializeAsString(), {}}, kAskTimeoutMs,
                  [done](const absl::StatusOr<calls::Message>& reply) { done(reply.status()); });
  });
}

absl::Status ReplicaAdmin::Ask(const pb::MetadataAdminRequest& request) {
  absl::Status last = absl::UnavailableError("no leader");
  NodeId hint = 0;
  for (int i = 0; i < kMaxAsks; ++i) {
    NodeId leader = std::exchange(hint, 0);
    if (leader == 0) {
      Refresh(signal_);
      const auto views = LeadersViews();
      const auto view = views.find(request.group());
      if (view != views.end()) leader = view->second.leader();
    }
    if (leader != 0) {
      last = AskNode(leader, request);
      if (last.ok() || last.code() == absl::StatusCode::kInvalidArgument) return last;
      const bool elsewhere = last.code() == absl::StatusCode::kFailedPrecondition;
      if (elsewhere && absl::SimpleAtoi(last.message(), &hint)) continue;
    }
    if (!signal_->Sleep(kAskAgainMs)) return absl::CancelledError("stopping");
  }
  return absl::UnavailableError(
      absl::StrCat("group ", request.group(), ": ", last.message(), "; it is safe to retry"));
}

absl::Status ReplicaAdmin::WaitUntil(const std::vector<GroupId>& groups, const Progress& progress) {
  std::map<GroupId, std::string> said;
  for (int i = 0; i < kMaxLooks; ++i) {
    bool done = true;
    const auto views = LeadersViews();
    for (const GroupId id : groups) {
      const auto view = views.find(id);
      const std::string missing = view == views.end() ? "no leader" : progress(view->second);
      done = done && missing.empty();
      const std::string line = missing.empty() ? "done" : missing;
      const bool news = std::exchange(said[id], line) != line;
      if (news && tell_) tell_(absl::StrCat("group ", id, ": ", line));
    }
    if (done) return absl::OkStatus();
    if (!signal_->Sleep(kLookAgainMs)) return absl::CancelledError("stopping");
    Refresh(signal_);
  }
  return absl::DeadlineExceededError("timed out after a day; the change continues");
}

absl::Status ReplicaAdmin::AskToAdd(const std::vector<GroupId>& groups, const std::string& address,
                                    pb::MetadataAdminRequest::Add add) {
  absl::StatusOr<pb::MetadataNodeStatus> found = FindNewNode(add.node_id(), address);
  if (!found.ok()) return found.status();
  add.set_incarnation(found->incarnation());
  add.set_address(addresses().at(add.node_id()));
  add.set_az(found->az());
  for (const GroupId group : groups) {
    pb::MetadataAdminRequest request;
    request.set_group(group);
    *request.mutable_add() = add;
    if (absl::Status asked = Ask(request); !asked.ok()) return asked;
  }
  return absl::OkStatus();
}

// Observers refuse a node as soon as the system group is without it. So one that still works has
// left the other group before that. An interrupted try is found by the node's vote in the system
// group.
std::vector<std::vector<GroupId>> ReplicaAdmin::StagesWithout(NodeId node) const {
  if (!IsHeard(node)) return {{kFirstNamespaceGroup, kSystemGroup}};
  return {{kFirstNamespaceGroup}, {kSystemGroup}};
}

absl::Status ReplicaAdmin::Add(NodeId node, const std::string& address) {
  pb::MetadataAdminRequest::Add add;
  add.set_node_id(node);
  if (absl::Status asked = AskToAdd({kSystemGroup}, address, add); !asked.ok()) return asked;
  Refresh(signal_);
  if (absl::Status asked = AskToAdd({kFirstNamespaceGroup}, "", add); !asked.ok()) return asked;
  return WaitUntil(FirstGroups(), [&](const auto& group) { return Missing(group, node, 0); });
}

absl::Status ReplicaAdmin::AddStandby(NodeId node) {
  pb::MetadataAdminRequest::Add add;
  add.set_node_id(node);
  add.set_standby(true);
  return AskToAdd({kSystemGroup, kFirstNamespaceGroup}, "", add);
}

// As a placed group moves: the heir learns, and votes from the change on in which the other goes.
absl::Status ReplicaAdmin::MoveVotes(NodeId from, NodeId heir) {
  pb::MetadataAdminRequest::Add add;
  add.set_node_id(heir);
  add.set_replaces(from);
  for (const std::vector<GroupId>& groups : StagesWithout(from)) {
    absl::Status status = CheckMajoritiesWithout(from);
    if (status.ok()) status = AskToAdd(groups, "", add);
    if (status.ok())
      status = WaitUntil(groups, [&](const auto& group) { return Missing(group, heir, from); });
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status ReplicaAdmin::Replace(NodeId node, NodeId with, const std::string& address) {
  if (!address.empty()) Know(with, address);
  return MoveVotes(node, with);
}

absl::Status ReplicaAdmin::AddObserver(NodeId node, const std::string& address) {
  if (absl::Status led = AwaitLeaders(); !led.ok()) return led;
  OPENEFS_ASSIGN_OR_RETURN(const auto system, LeadersView(kSystemGroup));
  if (MembersOf(system).contains(node)) return absl::OkStatus();
  pb::MetadataAdminRequest::Add add;
  add.set_node_id(node);
  add.set_observer(true);
  return AskToAdd({kSystemGroup}, address, add);
}

// A removed node is refused by all others, also in a group that still counts on its vote. Removing
// one that is down already interrupts nothing.
absl::Status ReplicaAdmin::CheckMajoritiesWithout(NodeId node) const {
  const QuorumState tolerated = IsHeard(node) ? QuorumState::kKept : QuorumState::kInterrupted;
  for (const auto& [group, outlook] : ForeseeQuorums(nodes(), {{node}})) {
    if (IsPlacedGroup(group) && outlook.state > tolerated) return NoQuorumWithout(node, outlook);
  }
  return absl::OkStatus();
}

absl::Status ReplicaAdmin::AwaitWithout(const std::vector<GroupId>& groups, NodeId node) {
  if (!signal_->Sleep(kLookAgainMs)) return absl::CancelledError("stopping");
  Refresh(signal_);
  return WaitUntil(groups, [&](const auto& group) { return MissingUntilOut(group, node); });
}

NodeId ReplicaAdmin::FindPredecessor(NodeId node) const {
  // A node that has moved may have taken the address of one that has yet to tell its new one.
  if (HasMoved(node)) return 0;
  for (const auto& [group, view] : LeadersViews()) {
    if (IsPlacedGroup(group)) continue;
    for (const NodeId member : MembersOf(view)) {
      if (member != node && AddressOf(member) == AddressOf(node)) return member;
    }
  }
  return 0;
}

// 0: there is none. An heir that an interrupted try has brought into the first namespace stays it.
absl::StatusOr<NodeId> ReplicaAdmin::FindHeir(NodeId voter) const {
  OPENEFS_ASSIGN_OR_RETURN(const auto system, LeadersView(kSystemGroup));
  OPENEFS_ASSIGN_OR_RETURN(const auto first, LeadersView(kFirstNamespaceGroup));
  NodeId heir = 0;
  if (!Has(system.voters(), voter)) return heir;
  for (const NodeId node : MembersOf(system)) {
    const bool fits = !Has(system.voters(), node) && IsHeard(node) && AzOf(node) == AzOf(voter);
    if (fits && (heir == 0 || MembersOf(first).contains(node))) heir = node;
  }
  return heir;
}

absl::Status ReplicaAdmin::Remove(NodeId node) {
  if (absl::Status led = AwaitLeaders(); !led.ok()) return led;
  if (absl::Status may = CheckMajoritiesWithout(node); !may.ok()) return may;
  OPENEFS_ASSIGN_OR_RETURN(const NodeId heir, FindHeir(node));
  if (heir != 0) return MoveVotes(node, heir);
  for (const GroupId group : {kFirstNamespaceGroup, kSystemGroup}) {
    pb::MetadataAdminRequest request;
    request.set_group(group);
    request.mutable_remove()->set_node_id(node);
    if (absl::Status asked = Ask(request); !asked.ok()) return asked;
  }
  return AwaitWithout(FirstGroups(), node);
}

absl::Status ReplicaAdmin::HandOver(NodeId node) {
  std::set<GroupId> led;
  NodeId other = 0;
  for (const auto& [id, group] : LeadersViews()) {
    if (IsPlacedGroup(id)) continue;
    if (group.leader() == node) led.insert(id);
    for (const NodeId voter : group.voters()) {
      if (voter != node && nodes().contains(voter)) other = voter;
    }
  }
  if (led.empty() || other == 0) return absl::OkStatus();
  return Transfer(other, [&](GroupId group) { return led.contains(group); });
}

absl::Status ReplicaAdmin::Transfer(NodeId to, const std::function<bool(GroupId)>& chosen) {
  const auto views = LeadersViews();
  std::vector<GroupId> groups = Groups();
  std::erase_if(groups, [&](GroupId id) {
    return !chosen(id) || (views.contains(id) && !Has(views.at(id).voters(), to));
  });
  if (groups.empty())
    return absl::InvalidArgumentError(
        absl::StrCat("node ", to, " is not a voter of any such group"));
  for (const GroupId group : groups) {
    pb::MetadataAdminRequest request;
    request.set_group(group);
    request.mutable_transfer()->set_to(to);
    if (absl::Status asked = Ask(request); !asked.ok()) return asked;
  }
  Refresh(signal_);
  std::erase_if(groups, IsPlacedGroup);  // their replicas may be moving
  return WaitUntil(groups, [&](const pb::MetadataNodeStatus::Group& group) {
    return group.leader() == to ? "" : absl::StrCat("node ", group.leader(), " leads");
  });
}

}  // namespace openefs::control
