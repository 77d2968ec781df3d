// Calls to the metadata service for callers that cannot wait as long as its client does.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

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

// The same for one operation.
absl::StatusOr<pb::OperationResult> ExecuteWithin(
    int64_t patience_ms, metadata::MetadataClient& client, GroupId group, pb::Operation operation,
    std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>());

absl::StatusOr<pb::ClusterState> GetClusterStateWithin(int64_t patience_ms,
                                                       metadata::MetadataClient& client);

}  // namespace openefs::control
