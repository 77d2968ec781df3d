// A transfer blocks writers until its restore or replication ends it. After a recovery a shard can
// be in a transfer of which the system group has no record. This job aborts such transfers, so the
// file system becomes writable in the state that clients see.
#include <memory>
#include <utility>

#include "common/assign_or_return.h"
#include "common/log.h"
#include "control/core/records/follow_records.h"
#include "control/core/records/typed_records.h"
#include "control/core/scheduler/queued_job.h"
#include "control/file_systems/transfer/jobs.h"
#include "control/file_systems/transfer/restore.h"
#include "control/file_systems/transfer/transfer.h"

namespace openefs::control {
namespace {

// Restores of backups use a transfer only while their file system is being created.
bool MayHaveAbandonedTransfer(const pb::EfsFileSystem& file_system) {
  return file_system.state() == pb::EFS_AVAILABLE && !file_system.replication_destination();
}

// Its record precedes a transfer and outlives it, so call this between two reads of the shard.
absl::StatusOr<bool> HasTransferOwner(JobContext& job, const pb::EfsFileSystem& known,
                                      uint64_t transfer) {
  metadata::RecordStore records(&job.metadata, job.signal);
  Draft draft(records, /*again=*/false);
  const auto current =
      draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(known.account(), known.id()));
  const auto restore =
      draft.Find<pb::SnapshotRestore>(SnapshotRestoreKey(known.account(), known.id()));
  OPENEFS_RETURN_IF_ERROR(draft.status());
  return !current || !MayHaveAbandonedTransfer(*current) ||
         (restore && !HasRestoreEnded(*restore) &&
          (restore->transfer() == transfer || restore->state() == pb::SnapshotRestore::ABORTING));
}

// The number of the transfer that keeps writers out; 0: none does.
absl::StatusOr<uint64_t> BlockingTransfer(const TransferContext& context) {
  const auto last = LastTransfer(context);
  if (metadata::RefusalOf(last.status()) == pb::FS_STALE) return 0;
  if (!last.ok()) return last.status();
  const bool has_ended = last->state().phase() == pb::TransferState::DONE && last->pin() == 0;
  return has_ended ? 0 : last->state().number();
}

class AbandonedTransferCheck {
 public:
  explicit AbandonedTransferCheck(pb::EfsFileSystem file_system)
      : file_system_(std::move(file_system)) {}

  absl::StatusOr<Requeue> operator()(JobContext& job) {
    const TransferContext context{job.metadata, job.blobs, job.signal, file_system_.fs_id()};
    OPENEFS_ASSIGN_OR_RETURN(const uint64_t number, BlockingTransfer(context));
    if (number == 0) return Requeue::Never();
    if (number != abort_) {
      OPENEFS_ASSIGN_OR_RETURN(const bool has_owner, HasTransferOwner(job, file_system_, number));
      OPENEFS_ASSIGN_OR_RETURN(const uint64_t still, BlockingTransfer(context));
      if (has_owner || still != number) return Requeue::Never();
      Log(LogLevel::kWarning, "control.transfer.abandoned", {{"file_system", file_system_.id()}});
      abort_ = number + 1;  // below NextTransferNumber, so it fences no later transfer
    }
    SnapshotCatalog catalog(&job.metadata, job.signal, file_system_.account(), file_system_.id());
    OPENEFS_ASSIGN_OR_RETURN(const bool is_undone, Transfer(context, &catalog, abort_).Abort());
    if (!is_undone) return Requeue::Now();
    job.items.Add();
    return Requeue::Never();
  }

 private:
  pb::EfsFileSystem file_system_;
  uint64_t abort_ = 0;  // the number of the transfer that undoes the abandoned one
};

class EndAbandonedTransfersJob final : public QueuedJob {
 public:
  const char* name() const override { return "end_abandoned_transfers"; }
  int64_t interval_ms() const override { return 5'000; }

 private:
  // Every file system is checked when the job starts, and after the system group was recovered.
  absl::Status Discover(JobContext& context) override {
    metadata::RecordStore records(&context.metadata, context.signal);
    bool checks_all = false;
    const auto note = [&](const metadata::Record& record) {
      pb::EfsFileSystem each;
      if (checks_all && each.ParseFromString(record.value) && MayHaveAbandonedTransfer(each))
        Add(each.id(), AbandonedTransferCheck(each));
    };
    return FollowRecords(
        records, efs_keys::AllFileSystems(), &revision_, [&] { checks_all = true; }, note);
  }

  uint64_t revision_ = UINT64_MAX;
};

}  // namespace

std::unique_ptr<Job> MakeEndAbandonedTransfersJob() {
  return std::make_unique<EndAbandonedTransfersJob>();
}

}  // namespace openefs::control
