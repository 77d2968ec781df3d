// The procedure of `openefs cluster leave`: this host ends its part in the cluster. What it has is
// somewhere else before it goes.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "host/connection/remarks.h"
#include "host/membership/leave_plan.h"
#include "metadata/client/metadata_client.h"
#include "proto/cluster.pb.h"

namespace openefs {

// Returns when the function counts nothing in the cluster's map any more.
using MapWaiter = std::function<absl::Status(
    metadata::MetadataClient&,
    const std::function<absl::StatusOr<uint32_t>(const pb::ClusterMap&)>&)>;

// The root key stays, and all data: whoever is sure removes them.
struct Leftovers {
  std::set<std::string> directories;
  std::string root_key_file;  // empty: the host has none
};

// It can be repeated after an interruption. Errors are one line.
absl::StatusOr<Leftovers> LeaveCluster(const LeaveOptions& options, const MapWaiter& wait,
                                       Remarks& remarks);

}  // namespace openefs
