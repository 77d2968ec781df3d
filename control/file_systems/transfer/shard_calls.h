// Blocking calls of diffs and transfers to the shards of a file system. Errors are as transfer.h
// lists them.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

absl::StatusOr<pb::OperationResult> CallShard(metadata::MetadataClient& client,
                                              const std::shared_ptr<StopSignal>& signal,
                                              FileSystemId shard, const pb::Operation& operation);

// In parallel. The results are in the order of `shards`.
absl::StatusOr<std::vector<pb::OperationResult>> CallShards(
    metadata::MetadataClient& client, const std::shared_ptr<StopSignal>& signal,
    const std::vector<FileSystemId>& shards, const pb::Operation& operation);

}  // namespace openefs::control
