#include "control/cluster/nodes/metadata_nodes.h"

#include <set>
#include <utility>

#include <algorithm>
#include "absl/strings/str_cat.h"
#include "common/calls/channel.h"
#include "common/calls/relayed_call.h"
#include "common/clock.h"
#include "control/cluster/nodes/port_probe.h"

namespace openefs::control {
namespace {

constexpr int64_t kAskMs = 2'000;
// Beyond the timeout of a call, which ends it in any case.
constexpr int64_t kTakeMarginMs = 1'000;
// For nodes that run but are too busy for a prompt handshake or answer.
constexpr int64_t kSlowNodePatienceMs = 8'000;
constexpr int64_t kSlowNodePollMs = 200;

using Answer = absl::StatusOr<pb::MetadataNodeStatus>;

template <typename Done>
void Ask(calls::Channel& channel, int64_t timeout_ms, Done done) {
  channel.Call(calls::Method::kMetadataStatus, {}, timeout_ms,
               [done = std::move(done)](const absl::StatusOr<calls::Message>& reply) mutable {
                 if (!reply.ok()) return done(Answer(reply.status()));
                 pb::MetadataNodeStatus status;
                 const bool parses = status.ParseFromString(reply->header);
                 done(parses ? Answer(std::move(status))
                             : absl::InternalError("the node's status is malformed"));
               });
}

using Peer = pb::MetadataNodeStatus::Peer;

// What the first of `nodes` that knows it says of its peer `node`; empty if none does.
std::string SaidOf(const std::map<NodeId, pb::MetadataNodeStatus>& nodes, NodeId node,
                   const std::string& (Peer::*field)() const) {
  for (const auto& [other, status] : nodes) {
    for (const Peer& peer : status.peers()) {
      if (peer.node_id() == node && !(peer.*field)().empty()) return (peer.*field)();
    }
  }
  return "";
}

// Asks the nodes that have not answered through nodes that are connected to them.
std::map<NodeId, pb::MetadataNodeStatus> AskThroughPeers(
    const MetadataNodes& known, const std::shared_ptr<StopSignal>& signal) {
  std::map<NodeId, NodeId> relays;  // by target
  for (const auto& [relay, status] : known.nodes()) {
    for (const Peer& peer : status.peers()) {
      const bool is_missing =
          known.addresses().contains(peer.node_id()) && !known.nodes().contains(peer.node_id());
      if (is_missing && peer.connected()) relays[peer.node_id()] = relay;
    }
  }
  const auto replies = std::make_shared<Inbox<std::string>>(signal);
  for (const auto& [node, relay] : relays) {
    calls::CallThrough(*known.ChannelTo(relay), {Role::kMetadata, node},
                       calls::Method::kMetadataStatus, {}, kAskMs,
                       [replies](const absl::StatusOr<calls::Message>& reply) {
                         replies->Put(reply.ok() ? reply->header : "");
                       });
  }
  std::map<NodeId, pb::MetadataNodeStatus> found;
  for (size_t i = 0; i < relays.size(); ++i) {
    pb::MetadataNodeStatus status;
    const bool parses = status.ParseFromString(replies->Take(kAskMs + kTakeMarginMs).value_or(""));
    if (parses && relays.contains(status.node_id())) found[status.node_id()] = status;
  }
  return found;
}

}  // namespace

Answer AskMetadataNode(calls::Channel& channel, int64_t timeout_ms) {
  return StopSignal::Wait<Answer>(std::make_shared<StopSignal>(),
                                  [&](auto done) { Ask(channel, timeout_ms, std::move(done)); });
}

std::set<NodeId> MembersOf(const pb::MetadataNodeStatus::Group& group) {
  std::set<NodeId> members;
  for (const auto* some :
       {&group.voters(), &group.voters_outgoing(), &group.learners(), &group.observers()}) {
    members.insert(some->begin(), some->end());
  }
  return members;
}

MetadataNodes::MetadataNodes(const std::map<NodeId, std::string>& addresses,
                             std::shared_ptr<const calls::Security> security)
    : security_(std::move(security)) {
  for (const auto& [node, address] : addresses) Know(node, address);
}

MetadataNodes::MetadataNodes(KnownAddresses known, std::shared_ptr<const calls::Security> security)
    : security_(std::move(security)), known_(std::move(known)) {
  AdoptKnownAddresses();
}

// Returns whether any was new.
bool MetadataNodes::AdoptKnownAddresses() {
  if (!known_) return false;
  bool is_any_new = false;
  for (const auto& [node, address] : known_()) {
    if (addresses_.contains(node) && addresses_.at(node) == address) continue;
    Know(node, address);
    generations_.erase(node);  // the members correct it if it is the older address
    is_any_new = true;
  }
  return is_any_new;
}

void MetadataNodes::Know(NodeId node, const std::string& address) {
  addresses_[node] = address;
  channels_[node] = calls::MakeChannel(address, nullptr, {security_, Role::kMetadata, node});
}

calls::Channel* MetadataNodes::ChannelTo(NodeId node) const {
  const auto found = channels_.find(node);
  return found == channels_.end() ? nullptr : found->second.get();
}

void MetadataNodes::Refresh(const std::shared_ptr<StopSignal>& signal) {
  RefreshWithin(kAskMs, signal);
  if (!Serve() && AdoptKnownAddresses()) RefreshWithin(kAskMs, signal);
}

void MetadataNodes::RefreshWithin(int64_t timeout_ms, const std::shared_ptr<StopSignal>& signal) {
  nodes_.clear();
  std::set<NodeId> asked;
  while (asked.size() < channels_.size()) {
    const auto answers = std::make_shared<Inbox<std::pair<NodeId, Answer>>>(signal);
    const size_t before = asked.size();
    for (const auto& [node, channel] : channels_) {
      if (!asked.insert(node).second) continue;
      Ask(*channel, timeout_ms, [answers, node = node](Answer answer) {
        answers->Put({node, std::move(answer)});
      });
    }
    for (size_t i = before; i < asked.size(); ++i) {
      auto answer = answers->Take(timeout_ms + kTakeMarginMs);
      if (!answer) return;
      auto& [node, status] = *answer;
      if (!status.ok() || status->node_id() != node) continue;
      if (status->formed()) LearnAddresses(*status);
      nodes_[node] = *std::move(status);
    }
    for (const NodeId node : FollowMoves()) asked.erase(node);
  }
  ForgetRemoved();
  nodes_.merge(AskThroughPeers(*this, signal));
}

bool MetadataNodes::AwaitSlowNodes(const std::shared_ptr<StopSignal>& signal) {
  const auto misses_leader = [&] {
    return nodes_.size() < addresses_.size() &&
           (!Serve() || LeadersViews().size() < Groups().size());
  };
  const auto runs = [](const auto& port) { return port.second == PortState::kOpen; };
  if (!misses_leader() || signal->Stopped()) return false;
  const Clock& clock = *SystemClock::Get();
  if (std::ranges::none_of(ProbePorts(SilentAddresses(), clock.WallMs() / 1'000), runs))
    return false;
  const int64_t deadline_ms = clock.MonotonicMs() + kSlowNodePatienceMs;
  do {
    RefreshWithin(kSlowNodePatienceMs, signal);
  } while (misses_leader() && clock.MonotonicMs() < deadline_ms && signal->Sleep(kSlowNodePollMs));
  return misses_leader();
}

std::vector<std::string> MetadataNodes::SilentAddresses() const {
  std::vector<std::string> silent;
  for (const auto& [id, address] : addresses_) {
    if (!nodes_.contains(id)) silent.push_back(address);
  }
  return silent;
}

// Returns the nodes that have a new address.
std::set<NodeId> MetadataNodes::FollowMoves() {
  std::map<NodeId, std::string> newest;
  for (const auto& [node, status] : nodes_) {
    for (const Peer& peer : status.peers()) {
      const NodeId id = peer.node_id();
      if (peer.removed() || !addresses_.contains(id)) continue;
      if (peer.address_generation() <= (HasMoved(id) ? generations_[id] : 0)) continue;
      generations_[id] = peer.address_generation();
      newest[id] = peer.address();
    }
  }
  std::set<NodeId> moved;
  for (const auto& [node, address] : newest) {
    if (addresses_[node] == address) continue;
    Know(node, address);
    moved.insert(node);
  }
  return moved;
}

// Configurations name those that were replaced for as long as nobody edits them.
void MetadataNodes::ForgetRemoved() {
  for (const auto& [node, status] : nodes_) {
    for (const auto& peer : status.peers()) {
      if (!peer.removed() || nodes_.contains(peer.node_id())) continue;
      addresses_.erase(peer.node_id());
      channels_.erase(peer.node_id());
    }
  }
}

void MetadataNodes::LearnAddresses(const pb::MetadataNodeStatus& status) {
  cluster_id_ = status.cluster_id();
  for (const auto& peer : status.peers()) {
    if (peer.removed() || peer.address().empty() || channels_.contains(peer.node_id())) continue;
    Know(peer.node_id(), peer.address());
  }
}

std::string MetadataNodes::AzOf(NodeId node) const {
  return nodes_.contains(node) ? nodes_.at(node).az() : SaidOf(nodes_, node, &Peer::az);
}

std::string MetadataNodes::AddressOf(NodeId node) const {
  return addresses_.contains(node) ? addresses_.at(node) : SaidOf(nodes_, node, &Peer::address);
}

bool MetadataNodes::IsHeard(NodeId node) const {
  const auto hears = [node](const auto& peer) {
    return peer.node_id() == node && peer.connected();
  };
  return nodes_.contains(node) || std::ranges::any_of(nodes_, [&](const auto& each) {
           return std::ranges::any_of(each.second.peers(), hears);
         });
}

std::vector<GroupId> MetadataNodes::Groups() const {
  std::set<GroupId> groups;
  for (const auto& [node, status] : nodes_) {
    if (!status.formed()) continue;
    for (const auto& group : status.groups()) groups.insert(group.group());
  }
  return {groups.begin(), groups.end()};
}

std::vector<GroupId> MetadataNodes::FirstGroups() const {
  std::vector<GroupId> groups = Groups();
  std::erase_if(groups, IsPlacedGroup);
  return groups;
}

GroupViews MetadataNodes::LeadersViews() const {
  GroupViews views;
  for (const auto& [node, status] : nodes_) {
    for (const auto& group : status.groups()) {
      const auto found = views.find(group.group());
      // A leader that was cut off does not know yet that a later term has begun.
      const bool newer = found == views.end() || found->second.term() < group.term();
      if (group.is_leader() && newer) views.insert_or_assign(group.group(), group);
    }
  }
  return views;
}

absl::StatusOr<pb::MetadataNodeStatus::Group> MetadataNodes::LeadersView(GroupId group) const {
  GroupViews views = LeadersViews();
  if (const auto view = views.find(group); view != views.end()) return std::move(view->second);
  return absl::UnavailableError(
      absl::StrCat("metadata group ", group, " has no leader: see `openefs cluster status`"));
}

bool MetadataNodes::Serve() const {
  const auto views = LeadersViews();
  return !views.empty() &&
         std::ranges::all_of(FirstGroups(), [&](GroupId id) { return views.contains(id); });
}

}  // namespace openefs::control
