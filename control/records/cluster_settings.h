// Settings that hold for a whole cluster, at once. Calls block; errors are one line.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// How long a node may be silent before what it had is rebuilt on others. INVALID_ARGUMENT: it is
// not from 10 s to 366 days.
absl::Status SetRebuildTime(metadata::MetadataClient& client, uint64_t seconds);

// Whether file systems without a setting of their own get only what their throughput mode permits.
absl::Status SetThroughputLimits(metadata::MetadataClient& client, bool enforced);

// No file system is limited by its throughput mode, until the next SetThroughputLimits.
absl::Status DisableModeLimits(metadata::MetadataClient& client);

// Overrides `api_limits.file_systems` of all API servers, unless it is 0.
absl::Status SetFileSystemsPerAccount(metadata::MetadataClient& client, uint32_t count);

// For how long a small file must be unused before it is packed. 0: none is packed.
absl::Status SetPackAfter(metadata::MetadataClient& client, uint64_t seconds);

// For how long a file system must be used from another zone than its leader's before it migrates
// to a group that is led there. 0: it never does.
absl::Status SetMigrateAfter(metadata::MetadataClient& client, uint64_t seconds);

// Whether `df` shows how much fits on the disks, or EFS's 8 EiB.
absl::Status SetDfShowsUsableSpace(metadata::MetadataClient& client, bool shows);

// Those that differ from an upgraded cluster's. It does nothing once there is a first file system.
absl::Status SetDefaultsOfNewCluster(metadata::MetadataClient& client);

}  // namespace openefs::control
