// Replaces the content of a file system atomically: docs/internals/transfers.md.
//
//   number = NextTransferNumber(context);     store it before going on
//   Transfer transfer(context, &catalog, number);
//   until transfer.Prepare(plan) is true
//   for each shard, until a batch is the last: transfer.Write(shard, batch)
//   transfer.Commit()
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "control/file_systems/snapshots/catalog.h"
#include "control/file_systems/transfer/transfer_context.h"
#include "metadata/contract/change_rows.h"

namespace openefs::control {

struct TransferPlan {
  // Taken and pinned once writers have stopped, unless the file system is pinned already. Derive
  // its id from the transfer's number, give it a hold, and release that afterwards.
  NewSnapshot before;
  // The live rows first return to this snapshot of the same file system, which the caller holds.
  uint64_t base = metadata::kEmptyState;
  bool has_stream = true;  // from `base` to the new state
  // Writers get EROFS instead of waiting, and an earlier transfer that is not committed is given
  // up. Without this, a file system that is a replica is refused.
  bool replica = false;
};

struct ShardPosition {
  std::string after;      // where its stream goes on
  bool complete = false;  // it has had its last batch
  uint64_t reverted_keys = 0;
};

absl::StatusOr<uint64_t> NextTransferNumber(const TransferContext& context);

// The shards keep all state, so any process can continue a transfer, or repeat it from the first
// call on, also after the commit. Calls block and may run on several threads. Errors of all:
//   ABORTED             A transfer with a higher number has begun.
//   INVALID_ARGUMENT    The stream is malformed, incomplete or not made for the base.
//   NOT_FOUND           The file system or the base does not exist.
//   RESOURCE_EXHAUSTED  Disks are full, or there are too many snapshots.
// Anything else is worth another attempt. A transfer that has begun blocks writers until it is
// committed or aborted, or its file system is deleted.
class Transfer {
 public:
  Transfer(TransferContext context, SnapshotCatalog* catalog, uint64_t number)
      : context_(std::move(context)), catalog_(*catalog), number_(number) {}

  // Does a bounded part of the work. False: call it again.
  absl::StatusOr<bool> Prepare(const TransferPlan& plan);

  // By shard.
  absl::StatusOr<std::vector<ShardPosition>> Positions() const;

  // Validates the batch, stores its data under the file system's key and applies it. The batch must
  // not begin behind the shard's position; rows up to there are skipped. With `await_turn`, that
  // must hold only once it has returned, and data is stored meanwhile.
  absl::Status Write(uint32_t shard, pb::ChangeBatch batch,
                     const std::function<absl::Status()>& await_turn = nullptr) const;

  // The lost extents that were written so far.
  absl::StatusOr<pb::LostData> Lost() const;

  // Clients see the new state and may write.
  absl::Status Commit();
  // Takes `snapshot` of the new state and moves the pin to it. Writers get EROFS.
  absl::Status CommitAsReplica(const NewSnapshot& snapshot);

  // The only call of a Transfer with a new number. Undoes the last transfer, or completes it if it
  // was committed, so that the live rows are what clients see. Then the file system becomes
  // writable, unless `keep_pin` leaves it a replica. False: call it again.
  absl::StatusOr<bool> Abort(bool keep_pin = false);

 private:
  // Without a value: delegations are still out. Otherwise the result of shard 0.
  absl::StatusOr<std::optional<pb::TransferResult>> Quiesce(bool preempt, bool read_only);
  absl::StatusOr<bool> PinAndRevert(pb::TransferSetup setup);
  absl::StatusOr<std::vector<pb::TransferState>> ReadStates() const;
  absl::Status Verify() const;
  absl::StatusOr<uint64_t> TakeSnapshot(const NewSnapshot& snapshot);

  const TransferContext context_;
  SnapshotCatalog& catalog_;
  const uint64_t number_;
};

// As shard 0 has it.
absl::StatusOr<pb::TransferResult> LastTransfer(const TransferContext& context);
// The number of the snapshot that clients read; 0: they read the live rows.
absl::StatusOr<uint64_t> PinnedSnapshot(const TransferContext& context);

}  // namespace openefs::control
