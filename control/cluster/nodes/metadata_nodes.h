// The metadata nodes of a cluster, as each of them describes itself.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <functional>
#include <set>
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/stop_signal.h"
#include "proto/metadata.pb.h"

namespace openefs::calls {
class Channel;
class Security;
}  // namespace openefs::calls

namespace openefs::control {

// UNAVAILABLE or DEADLINE_EXCEEDED: it does not answer within timeout_ms.
absl::StatusOr<pb::MetadataNodeStatus> AskMetadataNode(calls::Channel& channel,
                                                       int64_t timeout_ms = 2'000);

// Whoever gets the group's log.
std::set<NodeId> MembersOf(const pb::MetadataNodeStatus::Group& group);

// Groups as their leaders see them. A group without a leader is missing, and operator[] would pass
// that off as a group without members at feature version 0.
struct GroupViews : std::map<GroupId, pb::MetadataNodeStatus::Group> {
  void operator[](GroupId) = delete;
};

// The addresses of the members, by another way of following them. Any thread.
using KnownAddresses = std::function<std::map<NodeId, std::string>()>;

// One thread.
class MetadataNodes {
 public:
  // Knows `addresses` (host:port) to begin with, and has asked nobody yet. `security` null: in
  // clear.
  explicit MetadataNodes(const std::map<NodeId, std::string>& addresses,
                         std::shared_ptr<const calls::Security> security = nullptr);
  // For an owner that lives long. Between two refreshes, the members may change so much that none
  // of the earlier ones answers.
  MetadataNodes(KnownAddresses known, std::shared_ptr<const calls::Security> security);

  // Asks every node, also those that the others name; forgets what was known before. Takes two
  // seconds if some do not answer, and four if such were named by others. Ends early, with fewer
  // answers, when `signal` says so.
  void Refresh(const std::shared_ptr<StopSignal>& signal = std::make_shared<StopSignal>());
  // After a Refresh: asks again, for some seconds, while a leader is missing and may be among the
  // silent nodes that run. Returns whether that is still so.
  bool AwaitSlowNodes(const std::shared_ptr<StopSignal>& signal);
  // Of the nodes that have not answered.
  std::vector<std::string> SilentAddresses() const;

  // Those that have answered.
  const std::map<NodeId, pb::MetadataNodeStatus>& nodes() const { return nodes_; }
  const std::map<NodeId, std::string>& addresses() const { return addresses_; }
  // Its zone, from itself or from others that know it; empty if nobody does.
  std::string AzOf(NodeId node) const;
  // Its host:port, also if it was removed; empty if nobody knows it.
  std::string AddressOf(NodeId node) const;
  // Whether its address has ever changed, as far as those that answered know.
  bool HasMoved(NodeId node) const { return generations_.contains(node); }
  // Whether it has answered, or another node is connected to it. One call that failed says little.
  bool IsHeard(NodeId node) const;

  // Of all groups that any node knows.
  std::vector<GroupId> Groups() const;
  // Those of them that are not placed.
  std::vector<GroupId> FirstGroups() const;
  // All groups, as whoever leads them sees them; those without a leader are missing.
  GroupViews LeadersViews() const;
  // UNAVAILABLE: no leader of the group has answered.
  absl::StatusOr<pb::MetadataNodeStatus::Group> LeadersView(GroupId group) const;
  // The first groups have leaders.
  bool Serve() const;
  calls::Channel* ChannelTo(NodeId node) const;  // null: nobody knows it

 protected:
  void Know(NodeId node, const std::string& address);
  const std::string& cluster_id() const { return cluster_id_; }

 private:
  void RefreshWithin(int64_t timeout_ms, const std::shared_ptr<StopSignal>& signal);
  void LearnAddresses(const pb::MetadataNodeStatus& status);
  std::set<NodeId> FollowMoves();
  void ForgetRemoved();
  bool AdoptKnownAddresses();

  std::shared_ptr<const calls::Security> security_;
  KnownAddresses known_;  // may be null
  std::string cluster_id_;
  std::map<NodeId, std::string> addresses_;
  std::map<NodeId, uint64_t> generations_;  // of the addresses of nodes that have moved
  std::map<NodeId, std::shared_ptr<calls::Channel>> channels_;
  std::map<NodeId, pb::MetadataNodeStatus> nodes_;
};

}  // namespace openefs::control
