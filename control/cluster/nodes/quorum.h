// The one answer to "may this metadata node stop?", for maintenance, restarts, changes of address,
// removal and revocation. Pure.
#pragma once

#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "common/ids.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

using MetadataAnswers = std::map<NodeId, pb::MetadataNodeStatus>;  // of the nodes that answered

struct Departure {
  std::set<NodeId> nodes;
  std::set<NodeId> absent = {};  // they count as down, even if they answer
  bool gives_up_votes = false;   // so the quorum shrinks
};

// From best to worst.
enum class QuorumState {
  kKept,
  kInterrupted,  // until a link or a disk is mended, or a replica has caught up
  kLost,         // until a node returns or the group is recovered
};

struct QuorumOutlook {
  GroupId group = 0;
  QuorumState state = QuorumState::kKept;
  std::string cause = {};  // "node 3 is not in service"; empty: the group has too few voters
};

// A voter counts if it is in service, intact, caught up, on a healthy disk and connected.
QuorumOutlook ForeseeQuorum(const MetadataAnswers& answers,
                            const pb::MetadataNodeStatus::Group& view, const Departure& departure);

// For every group of which an intact replica answers, also if it has no leader.
std::map<GroupId, QuorumOutlook> ForeseeQuorums(const MetadataAnswers& answers,
                                                const Departure& departure);

// FAILED_PRECONDITION, with the cause.
absl::Status NoQuorumWithout(NodeId node, const QuorumOutlook& outlook);

}  // namespace openefs::control
