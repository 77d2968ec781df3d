// A blocking call for callers that have a thread to spare.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Runs one operation in `group`, without a slot, and waits for its result, whose error() may be
// anything. A status is a failure to get a result: as MetadataClient::Execute.
absl::StatusOr<pb::OperationResult> ExecuteOne(MetadataClient& client, GroupId group,
                                               pb::Operation operation);

// The same; CANCELLED as soon as `signal` says so, while what was asked may still happen.
absl::StatusOr<pb::OperationResult> ExecuteOne(const std::shared_ptr<StopSignal>& signal,
                                               MetadataClient& client, GroupId group,
                                               pb::Operation operation);

// The same for a caller that cannot wait as long as the client does. UNAVAILABLE also if no answer
// came within `patience_ms`, or `signal` has stopped the wait; the operation may still take effect.
absl::StatusOr<pb::OperationResult> ExecuteOneWithin(int64_t patience_ms,
                                                     const std::shared_ptr<StopSignal>& signal,
                                                     MetadataClient& client, GroupId group,
                                                     pb::Operation operation);

}  // namespace openefs::metadata
