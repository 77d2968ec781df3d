// What `openefs cluster recover` does with the groups of a stopped node, given what that node and
// the others have. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "host/recovery/replica_choice.h"
#include "metadata/service/offline_recovery.h"
#include "proto/metadata.pb.h"

namespace openefs {

// The replicas that the answering nodes of this cluster report, by group. FAILED_PRECONDITION: one
// of them runs an older release, which does not tell enough of its logs.
absl::StatusOr<std::map<GroupId, PeerReplicas>> CollectPeerReplicas(
    const std::map<NodeId, pb::MetadataNodeStatus>& answers, const std::string& cluster_id);

// 0: none of them leads.
NodeId FindLeader(const PeerReplicas& peers);

struct GroupFacts {
  GroupId group = 0;
  NodeId self = 0;
  // NOT_FOUND: the node has none. Otherwise it need not be inspected if a peer leads.
  absl::StatusOr<metadata::SurvivingReplica> own = absl::UnknownError("it was not inspected");
  PeerReplicas peers = {};
  bool is_repaired = false;  // just now, so it cannot go on as it is
};

struct GroupPlan {
  GroupId group = 0;
  NodeId self = 0;
  std::optional<ReplicaFacts> own = {};  // nothing: the replicas were not compared
  PeerReplicas peers = {};
  std::set<NodeId> silent = {};  // members that do not answer
  ReplicaChoice choice = {};
  std::string why_skipped = {};  // empty: the group is recovered here
  bool is_repaired = false;
};

// `force` recovers the group although it has a quorum, or a peer has a better replica.
GroupPlan PlanGroup(GroupFacts facts, bool force);

struct StoppedNodeFacts {
  std::set<NodeId> members = {};  // all others on record
  std::set<NodeId> answering = {};
  bool was_repaired = false;
  bool is_empty = false;  // of the system group it has nothing
  bool is_pod = false;
};

// What the operator does afterwards.
enum class AfterRecovery {
  kNothing,  // it was a dry run
  kRestartHost,
  kReplaceLostNodes,
  kRecoverOnPeers,
};

struct RecoveryPlan {
  std::vector<GroupId> groups;  // of which this node becomes the only voter
  std::map<NodeId, std::vector<GroupId>> left_to_peers;  // repaired here, but they have more
  bool needs_confirmation = false;
  AfterRecovery next = AfterRecovery::kNothing;
};

// FAILED_PRECONDITION: there is nothing to recover here, and no repair has made up for that.
absl::StatusOr<RecoveryPlan> PlanRecovery(const StoppedNodeFacts& node,
                                          const std::vector<GroupPlan>& groups, bool force);

}  // namespace openefs
