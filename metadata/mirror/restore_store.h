// Replaces a damaged store of a node by the one in its mirror. The damaged one is set aside.
#pragma once

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "metadata/kv/rocks_kv.h"
#include "metadata/mirror/node_files.h"
#include "replication/log/log_store.h"

namespace openefs::metadata {

absl::StatusOr<std::unique_ptr<replication::LogStore>> OpenOwnLog(const NodeFiles& node,
                                                                  const NodeKeyPtr& node_key);

// RESOURCE_EXHAUSTED: another store of the group may not fit beside the present one.
absl::Status CheckRoomForSecondStore(const NodeFiles& node, GroupId group);
// Whether the mirror is intact, and the node's log continues it. Reads all of it.
bool MirrorReplacesStore(const NodeFiles& node, GroupId group, const StoreKeys& keys);

// Builds the group's store from `copy` under a temporary name, and returns that path.
absl::StatusOr<std::string> BuildStoreFromMirror(const NodeFiles& node, const std::string& copy,
                                                 GroupId group, const StoreKeys& keys);
// Where a store is built before it takes the place of the group's. What is there is removed.
absl::StatusOr<std::string> ClearBuildingSite(const NodeFiles& node, GroupId group);
absl::Status ReplaceStore(const NodeFiles& node, GroupId group, const std::string& built);

// For a node that starts. It changes the store only if the node's log continues the mirror's, so
// nothing is lost. NOT_FOUND: there is no mirror.
absl::Status HealStore(const NodeFiles& node, GroupId group, const StoreKeys& keys);

}  // namespace openefs::metadata
