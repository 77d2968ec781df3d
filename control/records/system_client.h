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

// ---- for callers that cannot wait as long as the client does

// The console asks again after this time.
inline constexpr int64_t kApiPatienceMs = 2'000;

// Sends all segments at once, and returns the last result of each in the same order. Blocks.
//   UNAVAILABLE          No answer came within `patience_ms`, or `signal` has stopped the wait.
//   NOT_FOUND            The file or the file system does not exist.
//   UNIMPLEMENTED        The rules of the group are older than the operation.
//   FAILED_PRECONDITION  An operation was refused for another reason.
std::vector<absl::StatusOr<pb::OperationResult>> ExecuteEachWithin(
    int64_t patience_ms, metadata::MetadataClient& client, std::vector<pb::SegmentRequest> segments,
    std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>());

// As ExecuteEachWithin, but a refused operation is a result too.
std::vector<absl::StatusOr<pb::OperationResult>> SendEachWithin(
    int64_t patience_ms, metadata::MetadataClient& client, std::vector<pb::SegmentRequest> segments,
    std::shared_ptr<StopSignal> signal);

// ExecuteEachWithin for one operation.
absl::StatusOr<pb::OperationResult> ExecuteWithin(
    int64_t patience_ms, metadata::MetadataClient& client, GroupId group, pb::Operation operation,
    std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>());

absl::StatusOr<pb::ClusterState> GetClusterStateWithin(int64_t patience_ms,
                                                       metadata::MetadataClient& client);

// Whether the system group has reached a feature version, which must be 29 or later.
absl::StatusOr<bool> HasFeatureVersion(
    metadata::MetadataClient& client, uint32_t rules,
    const std::shared_ptr<StopSignal>& signal = std::make_shared<StopSignal>());

}  // namespace openefs::control
