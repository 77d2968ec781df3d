// Sets up a new cluster: secrets, placement groups over the data nodes that have registered, and a
// first file system. Every step may be repeated, so a bootstrap that was interrupted is run again.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/pool.h"
#include "common/stop_signal.h"
#include "control/provisioning/first_file_system.h"
#include "metadata/client/metadata_client.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

struct BootstrapOptions {
  std::string cluster_id;        // 16 bytes
  int data_nodes = 6;            // how many must have registered first
  int64_t patience_ms = 60'000;  // for all of it
  KeySource keys;
  bool any_source_port = false;  // of the first file system
};

// The first step of it, which data nodes need before they can register: the cluster's id and
// secrets.
absl::Status FormatCluster(metadata::MetadataClient& client, const std::string& cluster_id);

// The placement groups that `pool` lacks yet. INVALID_ARGUMENT: its data nodes are too few. Once
// group 0 has been recovered, every metadata group must answer.
absl::Status DefinePlacementGroups(
    metadata::MetadataClient& client, const pb::ClusterState& state, const Pool& pool = {},
    const std::shared_ptr<StopSignal>& signal = std::make_shared<StopSignal>());

// The same for the Standard pool of a cluster that begins on one host: placement/growth.h.
absl::Status DefineOneHostGroups(metadata::MetadataClient& client, const pb::ClusterState& state,
                                 const std::shared_ptr<StopSignal>& signal);

// Gives `pool` groups with a `code` that FindWiderCodes has named (placement_plan.h), beside those
// that it has. It may be repeated. Errors as above.
absl::Status WidenPool(metadata::MetadataClient& client, const Pool& pool, pb::Code code);

// All of it. Returns the file system. DEADLINE_EXCEEDED with what was missing when patience ran
// out.
absl::StatusOr<pb::FileSystem> Bootstrap(metadata::MetadataClient& client,
                                         const BootstrapOptions& options);

// Lets rules take effect by which a group applies its entries. All its replicas must know them.
absl::Status RaiseRules(metadata::MetadataClient& client, GroupId group, uint32_t version);

}  // namespace openefs::control
