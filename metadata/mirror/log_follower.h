// Appends the entries that a node has applied to one copy of its mirror.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "metadata/mirror/mirror_copy.h"
#include "replication/log/log_archive.h"
#include "replication/node/interface/replica_node.h"

namespace openefs::metadata {

// One thread at a time.
class LogFollower {
 public:
  // The copy has everything up to `ends`.
  LogFollower(const replication::ReplicaNode* node, std::string copy, NodeKeyPtr node_key,
              LogPositions ends)
      : node_(*node),
        copy_(std::move(copy)),
        archive_(LogDirectoryIn(copy_), std::move(node_key)),
        ends_(std::move(ends)) {}

  const std::string& copy() const { return copy_; }

  // One bounded write. True: the copy has all that was applied before the call.
  //   OUT_OF_RANGE  The node's log cannot continue the copy.
  //   ABORTED       The copy has entries that the node has lost.
  // Other errors may pass.
  absl::StatusOr<bool> Advance(const std::vector<GroupId>& groups);

 private:
  absl::Status CheckHistory(const replication::GroupStatus& group, const LogPosition& end) const;

  const replication::ReplicaNode& node_;
  const std::string copy_;
  replication::LogArchive archive_;
  LogPositions ends_;
};

}  // namespace openefs::metadata
