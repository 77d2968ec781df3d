// Changes which metadata nodes a cluster has: finds out who is there and who leads, and asks the
// leaders until it is done.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/calls/security.h"
#include "common/ids.h"
#include "common/stop_signal.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

// Blocking; one thread. Calls end with CANCELLED or sooner as soon as `signal` says so.
class ReplicaAdmin : public MetadataNodes {
 public:
  // One line each time that it has changed how far a group is.
  using Tell = std::function<void(const std::string& line)>;

  // `security` null: in clear.
  ReplicaAdmin(const std::map<NodeId, std::string>& addresses, calls::SecurityPtr security,
               Tell tell = nullptr,
               std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>());
  ReplicaAdmin(MetadataNodes nodes, std::shared_ptr<StopSignal> signal)
      : MetadataNodes(std::move(nodes)), signal_(std::move(signal)) {}

  // Asks everybody, and waits for slow nodes. UNAVAILABLE: none that is in service answers.
  absl::Status Find();
  // Waits for an election in the first groups to end. UNAVAILABLE: it does not.
  absl::Status AwaitLeaders();
  // The system group as its leader sees it, after an election if need be. Errors as above.
  absl::StatusOr<pb::MetadataNodeStatus::Group> AwaitSystemGroup();

  // Makes a new node, or an observer, one more voter of the first groups. `address`: where it is,
  // if none of the others says so. Errors, one line each: it does not answer, is another node or of
  // another cluster.
  absl::Status Add(NodeId node, const std::string& address);

  // Makes a new node a learner of the first groups, and does not wait for its vote: a group with
  // one voter promotes it only together with another learner. Errors as above.
  absl::Status AddStandby(NodeId node);

  // Gives the votes of `node` in the first groups to a new node, and removes `node`. Errors as
  // above.
  absl::Status Replace(NodeId node, NodeId with, const std::string& address);

  // Makes a new node one that observes the system group and gets placed groups. Errors as above.
  absl::Status AddObserver(NodeId node, const std::string& address);

  // A host that lost its disks and joins again comes under a new id. This is the member of the
  // first groups that had its address before; 0: there is none.
  NodeId FindPredecessor(NodeId node) const;

  // Takes a node out of the first groups, and so out of the cluster, for good. An observer of its
  // zone takes the place of a voter. Its placed groups are better moved before: groups/draining.h.
  absl::Status Remove(NodeId node);

  // FAILED_PRECONDITION: without the node a placed group would have no quorum.
  absl::Status CheckMajoritiesWithout(NodeId node) const;
  // Waits for a moment, and then until the node is in none of the groups.
  absl::Status AwaitWithout(const std::vector<GroupId>& groups, NodeId node);

  // One try at one node. Statuses as replication::MemberCallback.
  absl::Status AskNode(NodeId node, const pb::MetadataAdminRequest& request);

  // Has another voter lead those of the first groups that `node` leads. Clients wait for a moment
  // only, if it goes afterwards.
  absl::Status HandOver(NodeId node);
  // Has a node lead the groups that `chosen` wants, of those in which it votes.
  absl::Status Transfer(NodeId to, const std::function<bool(GroupId)>& chosen);

 private:
  using Progress = std::function<std::string(const pb::MetadataNodeStatus::Group&)>;

  absl::StatusOr<pb::MetadataNodeStatus> FindNewNode(NodeId node, const std::string& address);
  absl::Status Ask(const pb::MetadataAdminRequest& request);
  absl::Status AskToAdd(const std::vector<GroupId>& groups, const std::string& address,
                        pb::MetadataAdminRequest::Add add);
  absl::Status MoveVotes(NodeId from, NodeId heir);
  std::vector<std::vector<GroupId>> StagesWithout(NodeId node) const;
  absl::StatusOr<NodeId> FindHeir(NodeId voter) const;
  absl::Status WaitUntil(const std::vector<GroupId>& groups, const Progress& progress);

  const Tell tell_;
  const std::shared_ptr<StopSignal> signal_;
};

}  // namespace openefs::control
