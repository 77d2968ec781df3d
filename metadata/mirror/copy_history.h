// Where the log of a mirror's copy ends, and how the node's own log stands to it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "metadata/mirror/mirror_copy.h"
#include "replication/log/log_archive.h"
#include "replication/log/log_store.h"
#include "replication/node/interface/replica_node.h"

namespace openefs::metadata {

struct CopyTail {
  std::string copy;
  NodeKeyPtr node_key;
  LogPositions ends;  // how far its log continues each store without a gap
  // The node wrote these at the same time, and may have lost them in a crash.
  replication::EntriesByGroup last_write;
  // The last entry before those. The node had it on its disk.
  std::map<GroupId, replication::raft::Entry> settled;
};

// Reads all of the copy's log.
absl::StatusOr<CopyTail> ReadCopyTail(const std::string& copy, const NodeKeyPtr& node_key);

// One group in the node's log.
struct OwnLog {
  uint64_t term = 0;
  uint64_t last_index = 0;
  bool is_sole_voter = false;
  // Nothing: the entry has been compacted.
  std::function<std::optional<replication::raft::Entry>(uint64_t index)> entry;
};
using OwnLogs = std::function<OwnLog(GroupId)>;

// Both arguments outlive the result.
OwnLogs OwnLogsOf(const replication::LogStore& store, NodeId self);
OwnLogs OwnLogsOf(const replication::ReplicaNode& node, NodeId self);

// Of the node, from best to worst.
enum class Standing {
  kHasAll,
  kLacksLastWrite,  // and has nothing in its place
  kHasLeftCopy,     // it went on without that write, was recovered, or follows other voters
  kHasLostEntries,  // that may have been acknowledged
};
Standing StandingInGroup(const OwnLog& own, const CopyTail& tail, GroupId group);
// The worst of all groups.
Standing StandingOf(const OwnLogs& own, const CopyTail& tail);

// For a node that stands at kLacksLastWrite. Nobody can tell whether that write was acknowledged,
// so the node takes it.
absl::Status CompleteLastWrite(const CopyTail& tail, NodeId self, replication::LogStore* store);

}  // namespace openefs::metadata
