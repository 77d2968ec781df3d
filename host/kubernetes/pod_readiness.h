// When a pod counts as ready, which is what rolling updates and the disruption budget wait for.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "control/health/status/observation.h"
#include "metadata/client/metadata_client.h"

namespace openefs {

// OK once its disks serve and any other pod may stop. Blocks.
absl::Status CheckPodIsReady(control::Observation seen, const std::string& pod,
                             metadata::MetadataClient& client);

// For both functions, a disk counts only until other disks have taken its slots.
bool HasDiskDown(const pb::ClusterMap& map, const std::string& pod);

}  // namespace openefs
