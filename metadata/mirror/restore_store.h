// Replaces a damaged store of a node by the one in its mirror. The damaged one is set aside.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "metadata/kv/rocks_kv.h"
#include "metadata/mirror/node_files.h"

namespace openefs::metadata {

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
