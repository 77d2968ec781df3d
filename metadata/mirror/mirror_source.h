// What a mirror needs of its running node.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "metadata/mirror/log_tee.h"
#include "metadata/mirror/node_files.h"
#include "replication/node/interface/replica_node.h"

namespace openefs::metadata {

// Everything must work from any thread until the mirror has stopped.
struct MirrorSource {
  NodeFiles files;
  NodeKeyPtr node_key;
  const replication::ReplicaNode* node = nullptr;
  LogTee* tee = nullptr;  // of that node's log
  const Clock* clock = SystemClock::Get();
  std::function<std::vector<GroupId>()> groups;
  // As ScrubbableKv::Duplicate, with all entries that were applied before the call.
  std::function<absl::Status(GroupId, const std::string&, const std::function<bool()>&)> duplicate;
  // Those of the host's data nodes. Null: they are unknown.
  std::function<std::vector<std::string>()> data_directories;
  // A data disk has seen a later state of the node, which must not go on.
  std::function<void(absl::Status)> on_outdated;
};

// No leader can replace the entries of a sole voter, so they are final before they are committed.
inline bool IsSoleVoter(NodeId node, const replication::raft::Configuration& members) {
  return members.Voters() == std::vector{node};
}

}  // namespace openefs::metadata
