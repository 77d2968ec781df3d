// The last step of a rolling upgrade: the rules that all replicas know take effect.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Lets rules take effect by which a group applies its entries. All its replicas must know them.
absl::Status RaiseRules(metadata::MetadataClient& client, GroupId group, uint32_t version);

// Blocks, and may be repeated. `tell` hears each group's version of the rules. Errors are one line:
// a node does not answer, a group has no leader, a front-end is too old.
absl::Status UpgradeRules(metadata::MetadataClient& client, const MetadataNodes& nodes,
                          absl::FunctionRef<void(GroupId, uint32_t before, uint32_t now)> tell);

}  // namespace openefs::control
