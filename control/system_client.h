// Blocking calls to the metadata service for callers that have a thread to spare: the command line,
// set-up, heartbeats and jobs. They end with CANCELLED as soon as `signal` says so.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/stop_signal.h"
#include "metadata/client/execute_one.h"
#include "metadata/client/metadata_client.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

using metadata::ExecuteOne;

// As ExecuteOne, but OK only if the operation itself is: FAILED_PRECONDITION names its error.
absl::StatusOr<pb::OperationResult> Execute(const std::shared_ptr<StopSignal>& signal,
                                            metadata::MetadataClient& client, GroupId group,
                                            pb::Operation operation);

// Runs any number of operations, in order, as many at a time as a segment may have. An operation
// that had been done before (FS_EXIST) is fine; any other error ends it.
absl::Status ExecuteAll(const std::shared_ptr<StopSignal>& signal, metadata::MetadataClient& client,
                        GroupId group, std::vector<pb::Operation> operations);

// The cluster map, the file systems and the secrets. FAILED_PRECONDITION: not formatted yet.
absl::StatusOr<pb::ClusterState> GetClusterState(
    metadata::MetadataClient& client,
    const std::shared_ptr<StopSignal>& signal = std::make_shared<StopSignal>());

}  // namespace openefs::control
