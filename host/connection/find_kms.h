// The KMS that has taken the place of a cluster's own, for subcommands that make data keys.
#pragma once

#include "absl/status/statusor.h"
#include "host/connection/cluster_connection.h"
#include "metadata/secrets/key_service.h"

namespace openefs {

// By the configuration that leads to the cluster, or OPENEFS_KMS for `openefs dev`. Null: neither
// names one.
absl::StatusOr<metadata::KeyServicePtr> FindKms(const ClusterLocation& location);

}  // namespace openefs
