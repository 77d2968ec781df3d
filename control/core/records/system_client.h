// Blocking calls to the metadata service for callers that have a thread to spare: the command line,
// set-up, heartbeats and jobs. Errors are as metadata/client/execute.h lists them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/stop_signal.h"
#include "metadata/client/execute.h"
#include "metadata/client/metadata_client.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

using metadata::Execute;
using metadata::ExecuteEach;

// The console asks again after this time.
inline constexpr int64_t kApiPatienceMs = 2'000;

// Runs any number of repeatable operations, in order, as many at a time as a segment may have. An
// operation that had been done before (FS_EXIST) is fine; any other error ends it.
absl::Status ExecuteAll(const std::shared_ptr<StopSignal>& signal, metadata::MetadataClient& client,
                        GroupId group, std::vector<pb::Operation> operations);

// The cluster map, the file systems and the secrets.
absl::StatusOr<pb::ClusterState> GetClusterState(
    metadata::MetadataClient& client,
    const std::shared_ptr<StopSignal>& signal = std::make_shared<StopSignal>());
absl::StatusOr<pb::ClusterState> GetClusterStateWithin(int64_t patience_ms,
                                                       metadata::MetadataClient& client);

// Of the system group; 0 for every version below 29. metadata::RequireFeature judges it.
absl::StatusOr<uint32_t> ReadFeatureVersion(
    metadata::MetadataClient& client,
    const std::shared_ptr<StopSignal>& signal = std::make_shared<StopSignal>());

// For an error of those three.
inline bool IsUnformatted(const absl::Status& status) {
  return metadata::RefusalOf(status) == pb::FS_NOENT;
}

}  // namespace openefs::control
