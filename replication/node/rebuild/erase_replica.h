// Erases a replica whose rebuild was granted, or that leaves its node (group_rebuild.h).
#pragma once

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "proto/raft.pb.h"
#include "replication/log/log_store.h"
#include "replication/node/interface/group_rebuild.h"
#include "replication/node/interface/state_machine.h"

namespace openefs::replication {

struct ReplicaStorage {
  std::string directory;  // of the log
  StateMachine* machine = nullptr;
  LogStore* log = nullptr;
  std::function<absl::Status(GroupWrite)> write_log;  // returns once the write is durable
};

// Nothing may apply entries meanwhile. After an error or a crash, call it again. `fault` may be
// null.
absl::Status EraseReplica(const pb::GroupRebuild& mark, const ReplicaStorage& storage,
                          const RebuildFaultHook& fault);

}  // namespace openefs::replication
