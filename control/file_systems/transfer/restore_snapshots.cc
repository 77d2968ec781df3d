// Each step of a restore can be repeated, and its record changes only if nobody else has changed
// it. So of two processes that both take the job for theirs, one decides between commit and abort.
#include <algorithm>
#include <string>
#include <utility>

#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/shards.h"
#include "control/core/records/typed_records.h"
#include "control/core/scheduler/job_failures.h"
#include "control/core/scheduler/stopped_jobs.h"
#include "control/file_systems/transfer/jobs.h"
#include "control/file_systems/transfer/restore.h"
#include "control/file_systems/transfer/restore_quotas.h"
#include "control/file_systems/transfer/shard_calls.h"
#include "control/file_systems/transfer/transfer.h"

namespace openefs::control {
namespace {

// A hold that a stalled process adds after the release must not stay for ever.
constexpr uint64_t kRestoreHoldMs = uint64_t{30} * 24 * 3'600'000;
constexpr int kCountCallsPerStep = 128;
constexpr char kRestoreSnapshotsJob[] = "restore_snapshots";

class RestoreInPlace {
 public:
  RestoreInPlace(JobContext& job, pb::SnapshotRestore* restore)
      : restore_(*restore),
        context_{job.metadata, job.blobs, job.signal, restore->fs_id()},
        catalog_(&job.metadata, job.signal, restore->account(), restore->file_system()),
        transfer_(context_, &catalog_, restore->transfer()),
        hold_{"restore/" + restore->safety_name(), kRestoreHoldMs},
        records_(&job.metadata, job.signal),
        guard_(records_, kRestoreSnapshotsJob, restore->file_system()) {}

  // Changes the record, which the caller stores unless this fails.
  absl::Status Step() {
    OPENEFS_RETURN_IF_ERROR(Advance());
    return HasRestoreEnded(restore_) ? catalog_.ReleaseAll(hold_.holder) : absl::OkStatus();
  }

 private:
  absl::Status Advance() {
    switch (restore_.state()) {
      case pb::SnapshotRestore::PENDING:
        return GiveUpIfFinal(guard_.Run([this] { return CountWork(); }));
      case pb::SnapshotRestore::RESTORING:
        return GiveUpIfFinal(guard_.Run([this] { return Revert(); }));
      case pb::SnapshotRestore::COMMITTING:
        return guard_.Run([this] { return Commit(); });
      case pb::SnapshotRestore::ABORTING:  // also while the job is stopped, because writers wait
        return guard_.StopIfViolated(Abort());
      default:
        return absl::OkStatus();
    }
  }

  // After a recovery, the record may name a number that another snapshot has got since.
  absl::Status HoldTarget() {
    OPENEFS_ASSIGN_OR_RETURN(
        const auto owner,
        ReadTyped<pb::EfsFileSystem>(
            records_, efs_keys::FileSystem(restore_.account(), restore_.file_system())));
    if (owner.fs_id() != restore_.fs_id())
      return InvariantViolation("the restore would overwrite another file system");
    OPENEFS_ASSIGN_OR_RETURN(const pb::EfsSnapshot target,
                             catalog_.Hold(restore_.snapshot(), hold_));
    if (target.number() == restore_.snapshot_number()) return absl::OkStatus();
    return absl::NotFoundError("a recovery has lost the snapshot");
  }

  // A recovery can also bring back the record of a restore that has run. A second run would take
  // the first one's safety snapshot for its own, and so destroy what was written since.
  absl::Status CheckFirstRun() {
    OPENEFS_ASSIGN_OR_RETURN(
        const pb::SnapshotsResult stored,
        SnapshotCoordinator(&context_.metadata, context_.signal, context_.fs).List());
    if (std::ranges::count(stored.snapshots(), restore_.safety_snapshot(),
                           &pb::SnapshotRecord::uuid) == 0)
      return absl::OkStatus();
    return absl::AbortedError("this restore had begun before a recovery, and is not repeated");
  }

  absl::Status CountWork() {
    OPENEFS_RETURN_IF_ERROR(CheckFirstRun());
    OPENEFS_RETURN_IF_ERROR(HoldTarget());
    pb::Operation operation;
    pb::ReadDiff& count = *operation.mutable_read_diff();
    count.set_from(metadata::kLiveState);
    count.set_to(restore_.snapshot_number());
    count.set_max_keys(metadata::kMaxChangeRows);
    count.set_count_only(true);
    for (int calls = 0; restore_.count_shard() < ShardCount(context_.fs); ++calls) {
      if (calls == kCountCallsPerStep) return absl::OkStatus();
      count.set_after(restore_.count_after());
      const auto result = CallShard(context_.metadata, context_.signal,
                                    ShardId(context_.fs, restore_.count_shard()), operation);
      if (!result.ok()) return result.status();
      const pb::DiffResult& page = result->diff();
      restore_.set_total_keys(restore_.total_keys() + page.examined_keys());
      restore_.set_count_after(page.last() ? "" : page.next());
      if (page.last()) restore_.set_count_shard(restore_.count_shard() + 1);
    }
    return EnterWithNewTransfer(pb::SnapshotRestore::RESTORING);
  }

  absl::StatusOr<bool> HasReached(pb::TransferState::Phase phase) const {
    OPENEFS_ASSIGN_OR_RETURN(const pb::TransferResult last, LastTransfer(context_));
    return std::pair(last.state().number(), last.state().phase()) >=
           std::pair(restore_.transfer(), phase);
  }

  absl::Status EnterWithNewTransfer(pb::SnapshotRestore::State state) {
    const auto number = NextTransferNumber(context_);
    if (!number.ok()) return number.status();
    restore_.set_transfer(*number);
    restore_.set_state(state);
    return absl::OkStatus();
  }

  absl::Status Revert() {
    OPENEFS_ASSIGN_OR_RETURN(const bool is_pinned, HasReached(pb::TransferState::REVERTING));
    if (!is_pinned) OPENEFS_RETURN_IF_ERROR(HoldTarget());
    const NewSnapshot safety{.id = restore_.safety_snapshot(),
                             .name = restore_.safety_name(),
                             .origin = pb::EfsSnapshot::RESTORE,
                             .hold = hold_,
                             .retain_ms = restore_.safety_retain_ms()};
    const auto prepared = transfer_.Prepare(
        {.before = safety, .base = restore_.snapshot_number(), .has_stream = false});
    if (!prepared.ok()) return prepared.status();
    const auto positions = transfer_.Positions();
    if (!positions.ok()) return positions.status();
    uint64_t done = 0;
    for (const ShardPosition& position : *positions) done += position.reverted_keys;
    restore_.set_done_keys(done);
    if (*prepared) restore_.set_state(pb::SnapshotRestore::COMMITTING);
    return absl::OkStatus();
  }

  absl::Status GiveUpIfFinal(const absl::Status& status) {
    const bool lacks_room = absl::IsResourceExhausted(status);
    if (!lacks_room && !absl::IsNotFound(status) && !absl::IsInvalidArgument(status) &&
        !absl::IsAlreadyExists(status) && !absl::IsAborted(status) && !IsViolation(status))
      return status;
    const auto last = LastTransfer(context_);
    if (!last.ok()) return last.status();
    if (lacks_room && last->pin() != 0) return status;  // once rows have changed it waits for room
    restore_.set_failure(std::string(status.message()));
    if (restore_.transfer() != 0 && last->state().number() == restore_.transfer())
      return EnterWithNewTransfer(pb::SnapshotRestore::ABORTING);
    restore_.set_state(pb::SnapshotRestore::FAILED);
    return absl::OkStatus();
  }

  // Only replication preempts a transfer, and that does not start during a restore. So a later
  // transfer proves that this one was committed.
  absl::Status Commit() {
    OPENEFS_ASSIGN_OR_RETURN(const bool is_applied, HasReached(pb::TransferState::APPLIED));
    if (!is_applied) {  // the shards went back in time
      restore_.set_state(pb::SnapshotRestore::RESTORING);
      return absl::OkStatus();
    }
    absl::Status committed = transfer_.Commit();
    if (!committed.ok() && !absl::IsAborted(committed)) return committed;
    // An earlier attempt may have finished and released the snapshots, which were then deleted.
    const absl::StatusOr<bool> is_done = RestoreQuotas();
    if (!is_done.ok() && !absl::IsNotFound(is_done.status())) return is_done.status();
    if (is_done.value_or(true)) restore_.set_state(pb::SnapshotRestore::COMPLETED);
    return absl::OkStatus();
  }

  absl::StatusOr<bool> RestoreQuotas() {
    OPENEFS_ASSIGN_OR_RETURN(const pb::EfsSnapshot safety,
                             catalog_.Find(restore_.safety_snapshot()));
    return RestoreDirectoryQuotas(context_, safety.number(), &restore_);
  }

  absl::Status Abort() {
    const auto undone = transfer_.Abort();
    if (!undone.ok() && !absl::IsAborted(undone.status())) return undone.status();
    if (undone.value_or(true)) restore_.set_state(pb::SnapshotRestore::FAILED);
    return absl::OkStatus();
  }

  pb::SnapshotRestore& restore_;
  const TransferContext context_;
  SnapshotCatalog catalog_;
  Transfer transfer_;
  const SnapshotHold hold_;
  metadata::RecordStore records_;
  JobGuard guard_;
};

// The job tend_quotas visits a file system when its record changes.
void RequestQuotaCount(Draft& draft, const pb::SnapshotRestore& restore) {
  const std::string key = efs_keys::FileSystem(restore.account(), restore.file_system());
  auto file_system = draft.Find<pb::EfsFileSystem>(key);
  if (!file_system.has_value()) return;
  file_system->set_quota_changes(file_system->quota_changes() + 1);
  draft.Put(key, *file_system);
}

absl::Status AdvanceRestore(JobContext& context, metadata::RecordStore& records,
                            const metadata::Record& running) {
  Draft draft(records, /*again=*/false);
  auto restore = draft.Find<pb::SnapshotRestore>(running.value);
  if (!restore.has_value()) {  // it has gone with its file system
    draft.Remove(running.key);
    return draft.Commit().status();
  }
  if (HasRestoreEnded(*restore)) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(RestoreInPlace(context, &*restore).Step());
  const auto now_ms = ClusterTimeMs(context.metadata, context.signal);
  if (!now_ms.ok()) return now_ms.status();
  restore->set_updated_ms(*now_ms);
  if (restore->done_keys() == 0) restore->set_started_ms(*now_ms);
  if (restore->state() == pb::SnapshotRestore::COMPLETED) {
    ReopenKeyChange(draft, restore->file_system());
    RequestQuotaCount(draft, *restore);
  }
  StoreSnapshotRestore(draft, *restore);
  const auto stored = draft.Commit();
  if (!stored.value_or(false) || !HasRestoreEnded(*restore)) return stored.status();
  context.items.Add();
  Log(LogLevel::kInfo, "control.snapshot_restore.ended",
      {{"file_system", restore->file_system()},
       {"snapshot", restore->snapshot()},
       {"state", pb::SnapshotRestore::State_Name(restore->state())}});
  return absl::OkStatus();
}

class RestoreSnapshotsJob final : public Job {
 public:
  const char* name() const override { return kRestoreSnapshotsJob; }
  int64_t interval_ms() const override { return 1'000; }
  int64_t longest_pause_ms() const override { return 1; }  // writers wait

  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override {
    metadata::RecordStore records(&context.metadata, context.signal);
    RoundEnd end = RoundEnd::kIdle;
    const absl::Status listed =
        metadata::ForEachRecord(records, kRunningRestores, [&](const metadata::Record& running) {
          absl::Status status = AdvanceRestore(context, records, running);
          end = std::max(end, status.ok() ? RoundEnd::kMore : RoundEnd::kDone);
          if (status.ok() || absl::IsCancelled(status)) return status;
          if (IsViolation(status)) return absl::OkStatus();  // it has an alert of its own
          FailuresOf(*this).Add();
          Log(LogLevel::kWarning, "control.snapshot_restore.delayed",
              {{"record", running.value}, {"error", status.ToString()}});
          return absl::OkStatus();
        });
    OPENEFS_RETURN_IF_ERROR(listed);
    return end;
  }
};

}  // namespace

std::unique_ptr<Job> MakeRestoreSnapshotsJob() { return std::make_unique<RestoreSnapshotsJob>(); }

}  // namespace openefs::control
