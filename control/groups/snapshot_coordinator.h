// Takes and deletes snapshots over all shards of a file system (docs/internals/snapshots.md).
#pragma once

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// It keeps no state. Calls block, are idempotent, and may run in several processes at once.
// Errors of all:
//   NOT_FOUND      there is no such file system
//   UNIMPLEMENTED  the cluster's upgrade is not finalized
//   UNAVAILABLE    a shard is away or busy, or a transfer runs; the call may have taken effect
class SnapshotCoordinator {
 public:
  SnapshotCoordinator(metadata::MetadataClient* metadata, std::shared_ptr<StopSignal> signal,
                      FileSystemId fs)
      : metadata_(*metadata), signal_(std::move(signal)), fs_(fs) {}

  // Returns the snapshot with the request's UUID, once all shards have published it. After an
  // error call it again, or drop what List shows with that UUID.
  //   INVALID_ARGUMENT    the name is no file name
  //   ALREADY_EXISTS      another snapshot has the name
  //   RESOURCE_EXHAUSTED  too many snapshots, or the metadata disks are full
  absl::StatusOr<pb::SnapshotRecord> Take(const pb::BeginSnapshot& request);

  // The head and the snapshots of shard 0, in any state. No shard has others.
  absl::StatusOr<pb::SnapshotsResult> List();
  // The same, with the bytes of all shards.
  absl::StatusOr<pb::SnapshotsResult> ListWithBytes();

  // Makes a snapshot unreadable and frees its name. FAILED_PRECONDITION: it is pinned.
  absl::Status Drop(uint64_t number);
  // Frees a bounded part of what dropped snapshots and failed attempts hold. True: there is more.
  absl::StatusOr<bool> Purge();

  // Switches `.snapshot` on, which is the default, or off.
  absl::Status SetDirectory(bool enabled);

 private:
  // Sends to shards [begin, end) in parallel. Fails unless all answer FS_OK.
  absl::StatusOr<std::vector<pb::OperationResult>> Ask(uint32_t begin, uint32_t end,
                                                       const pb::Operation& operation);
  absl::StatusOr<bool> PurgeShards(uint32_t begin, uint32_t end, uint64_t number);

  metadata::MetadataClient& metadata_;
  const std::shared_ptr<StopSignal> signal_;
  const FileSystemId fs_;
};

}  // namespace openefs::control
