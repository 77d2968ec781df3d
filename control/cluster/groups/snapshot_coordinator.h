// Takes and deletes snapshots over all shards of a file system (docs/internals/snapshots.md).
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// It keeps no state. Calls block, are idempotent, and may run in several processes at once.
// Errors of all:
//   NOT_FOUND      there is no such file system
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

  // Whether the first `shards` all have this snapshot, and have not dropped it.
  absl::StatusOr<bool> Has(uint64_t number, const std::string& uuid, uint32_t shards = UINT32_MAX);
  // Whether each shard has dropped a snapshot with this bookmark, or still has it under `number`.
  absl::StatusOr<bool> HasOrHad(uint64_t number, const std::string& uuid, uint64_t bookmark);
  // Shows a hidden snapshot in `.snapshot`.
  absl::Status Name(uint64_t number, const std::string& name);

  // Makes a snapshot unreadable and frees its name. FAILED_PRECONDITION: it is pinned.
  absl::Status Drop(uint64_t number, uint64_t bookmark = 0);
  // Frees a bounded part of what dropped snapshots hold. True: there may be more.
  absl::StatusOr<bool> Purge();

  // Switches `.snapshot` on, which is the default, or off.
  absl::Status SetDirectory(bool enabled);

  // Returns the highest version that was ever noted.
  absl::StatusOr<uint32_t> NoteDataKey(uint32_t version);

 private:
  using Results = absl::StatusOr<std::vector<pb::OperationResult>>;

  // These send in parallel, and fail unless all answer FS_OK.
  Results Send(std::vector<pb::SegmentRequest> segments);
  Results Ask(uint32_t begin_shard, uint32_t end_shard, const pb::Operation& operation);
  absl::StatusOr<pb::SnapshotsResult> AskFirst(const pb::Operation& operation);
  absl::Status TellOthers(const pb::Operation& operation);

  absl::StatusOr<pb::SnapshotRecord> Attempt(const pb::BeginSnapshot& request);
  absl::StatusOr<pb::SnapshotsResult> Begin(const pb::BeginSnapshot& request);
  absl::Status Freeze(uint64_t number);
  absl::Status EndTransactions(const std::map<uint64_t, pb::Leg>& legs);
  absl::Status Cut(bool ends_transfer, pb::SnapshotRecord* snapshot);
  absl::Status Abort(uint64_t number);
  absl::StatusOr<bool> PurgeShards(uint32_t begin_shard, uint32_t end_shard, uint64_t number);

  metadata::MetadataClient& metadata_;
  const std::shared_ptr<StopSignal> signal_;
  const FileSystemId fs_;
};

}  // namespace openefs::control
