// Which replica of a group without a quorum should become its only voter. That decides which
// acknowledged changes survive, because all others are erased. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/ids.h"
#include "replication/raft/configuration.h"

namespace openefs {

struct ReplicaFacts {
  replication::raft::Configuration members;  // as this replica knows them
  uint64_t last_index = 0;                   // 0: it is empty, or its node does not tell
  uint64_t last_term = 0;                    // of that entry. 0: only the store is left
  uint64_t commit_index = 0;
  int64_t last_change_ms = 0;  // the group's time. A running node tells it only of applied entries
  std::string defect;          // why its contents are in doubt; empty: it is intact
  bool can_vote = true;
  bool is_leader = false;
  bool is_standby = false;
};

// Of one group, on the other nodes that answer.
using PeerReplicas = std::map<NodeId, ReplicaFacts>;

struct ReplicaChoice {
  bool has_quorum = false;  // the group elects a leader once this node is started
  NodeId better = 0;        // the best replica's node; 0: none is better than this node's
  // That replica is preferred although it may lack committed entries of this node's.
  bool better_may_lack_changes = false;
  // The peers that may have committed entries which this node lacks.
  std::vector<NodeId> ahead;
};

// An intact replica is better than one with a defect. Otherwise the one that would win an election
// is. This node wins a tie.
ReplicaChoice ChooseReplica(NodeId self, const ReplicaFacts& own, const PeerReplicas& peers);

}  // namespace openefs
