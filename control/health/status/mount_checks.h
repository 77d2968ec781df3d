// What `cluster status` says about source ports, and about the clients that were refused.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// Anybody can cause a finding whose topic begins with this, so its remedy is never the next step.
inline constexpr char kRefusedMountTopic[] = "refused-mount/";

// Some file systems that unsigned clients can reach from any port, only because an earlier release
// has made them. Blocks.
absl::StatusOr<std::vector<pb::EfsFileSystem>> FindUnchosenPorts(metadata::RecordStore& records);

}  // namespace openefs::control
