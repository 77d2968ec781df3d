// A backup takes a snapshot, copies it in checkpointed steps and writes its manifest. Only then do
// the recovery point and the state COMPLETED appear, in one transaction.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/metering/storage.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/backup/backup_snapshots.h"
#include "control/backup/job_records.h"
#include "control/backup/queue_runner.h"
#include "control/backup/record_keys.h"
#include "control/backup/recovery_points.h"
#include "control/backup/restore_settings.h"
#include "control/backup_engine/stores.h"
#include "control/metering/meters.h"
#include "control/records/typed_records.h"
#include "control/resources/network.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// Empty: the job may go on.
std::string MissedBackupWindow(const pb::BackupJob& job, uint64_t now_ms) {
  const pb::BackupOptions& options = job.backup().options();
  const bool started = job.state() == pb::BackupJob::RUNNING;
  const uint64_t minutes =
      started ? options.completion_window_minutes() : options.start_window_minutes();
  const uint64_t deadline_ms =
      (started ? job.started_ms() : job.created_ms()) + minutes * kBackupMinuteMs;
  if (now_ms <= deadline_ms || job.backup().checkpoint().done()) return "";
  return absl::StrCat("The backup did not ", started ? "complete" : "start", " within ", minutes,
                      " minutes.", job.message().empty() ? "" : " Last error: ", job.message());
}

// What was written since the base is the growth plus what was replaced, which snapshots hold.
void EstimateBackupSize(const pb::UsageRecord& usage, const BackupBase& base,
                        pb::BackupJob::Backup& backup) {
  backup.set_metered_bytes(metering::TotalBytes(usage));
  const uint64_t held_bytes = backup.metered_bytes() + usage.snapshot_bytes();
  backup.set_expected_bytes(held_bytes - std::min(held_bytes, base.point.metered_bytes()));
}

absl::Status BeginBackupJob(ActiveBackupJob& job, FileSystemId fs_id) {
  const auto store = job.records().Read(kCurrentBackupStore);
  if (!store.ok()) return store.status();
  if (store->value.empty()) return absl::NotFoundError(kNoBackupStore);
  const auto base = HoldBackupBase(job, store->value);
  if (!base.ok()) return base.status();
  const auto snapshot = TakeBackupSnapshot(job);
  if (!snapshot.ok()) return snapshot.status();
  auto meters = ReadMeters(job.context().metadata, {fs_id}, 0, job.context().signal);
  return job.SaveProgress([&](Draft&, pb::BackupJob& record) {
    record.set_store(store->value);
    pb::BackupJob::Backup& backup = *record.mutable_backup();
    backup.set_snapshot(snapshot->number());
    backup.set_snapshot_ms(snapshot->created_ms());
    backup.set_base_point(base->point.id());
    backup.set_base_snapshot(base->snapshot);
    EstimateBackupSize(meters[fs_id].usage(), *base, backup);
    return absl::OkStatus();
  });
}

absl::Status ContinueBackupJob(ActiveBackupJob& job, const pb::EfsFileSystem& file_system,
                               const Repository& repository) {
  const auto engine = job.EngineFor(file_system, repository);
  if (!engine.ok()) return engine.status();
  const pb::BackupJob::Backup& backup = job.record().backup();
  const BackupTask task{file_system.id(), backup.snapshot(), backup.base_point(),
                        backup.base_snapshot()};
  const auto checkpoint = RunBackupStep(*engine, task, backup.checkpoint());
  if (!checkpoint.ok()) return checkpoint.status();
  return job.SaveProgress([&](Draft&, pb::BackupJob& record) {
    *record.mutable_backup()->mutable_checkpoint() = *checkpoint;
    return absl::OkStatus();
  });
}

pb::RecoveryPoint RecoveryPointOfJob(const pb::BackupJob& job,
                                     const pb::EfsFileSystem& file_system) {
  pb::RecoveryPoint point;
  pb::EfsFileSystem& source = *point.mutable_source();
  source.set_id(file_system.id());
  source.set_account(file_system.account());
  source.set_zone(file_system.zone());
  source.set_shards(file_system.shards());
  source.set_metadata_replicas(file_system.metadata_replicas());
  source.set_kms(file_system.kms());
  source.set_master_key(file_system.master_key());
  source.set_encrypted_by_default(file_system.encrypted_by_default());
  for (const pb::EfsTag& tag : file_system.tags()) {
    if (tag.key() == "Name") point.set_source_name(tag.value());
  }
  const pb::BackupJob::Backup& backup = job.backup();
  point.set_id(job.id());
  point.set_store(job.store());
  point.set_role(job.role());
  point.set_vault(backup.options().vault());
  point.set_created_ms(backup.snapshot_ms());
  point.set_bytes(backup.checkpoint().root().data_bytes());
  point.set_metered_bytes(backup.metered_bytes());
  *point.mutable_lifecycle() = backup.options().lifecycle();
  *point.mutable_tags() = backup.options().tags();
  *point.mutable_creator() = backup.creator();
  return point;
}

absl::Status CompleteBackupJob(ActiveBackupJob& job, const pb::EfsFileSystem& file_system,
                               const Repository& repository) {
  const auto network = ReadNetwork(job.records());
  if (!network.ok()) return network.status();
  pb::RecoveryPoint point = RecoveryPointOfJob(job.record(), file_system);
  point.set_source_region(ToValidUtf8(network->region));
  point.set_completed_ms(job.NowMs());

  pb::BackupManifest manifest;
  manifest.set_id(point.id());
  manifest.set_vault(point.vault());
  manifest.set_created_ms(point.created_ms());
  manifest.set_catalog_record(point.SerializeAsString());
  *manifest.mutable_file_system() = file_system;
  manifest.mutable_file_system()->clear_data_keys();
  OPENEFS_RETURN_IF_ERROR(RecordAccessRules(job.records(), manifest));
  OPENEFS_RETURN_IF_ERROR(ForEachIndexedRecord<pb::EfsAccessPoint>(
      job.records(), efs_keys::AccessPointsOf(file_system.id()),
      [&](const pb::EfsAccessPoint& found) { *manifest.add_access_points() = found; }));
  OPENEFS_RETURN_IF_ERROR(
      PublishBackup(repository, job.record().backup().checkpoint(), std::move(manifest)));

  absl::Status saved = job.SaveProgress([&](Draft& draft, pb::BackupJob& record) {
    record.set_state(pb::BackupJob::COMPLETED);
    StoreRecoveryPoint(draft, point);
    return absl::OkStatus();
  });
  if (!absl::IsAborted(saved)) return saved;
  // The job may have been stopped and pruned before this process wrote the manifest.
  return Decide(job.records(), [&](Draft& draft) {
    const auto stored = draft.Find<pb::BackupJob>(BackupJobKey(job.record()));
    DiscardBackupOutput(draft, job.record());
    return stored && HasBackupJobEnded(*stored) && stored->state() != pb::BackupJob::COMPLETED;
  });
}

class RunBackupsJob final : public BackupQueueRunner {
 public:
  using BackupQueueRunner::BackupQueueRunner;
  const char* name() const override { return "run_backups"; }

 private:
  absl::Status Advance(ActiveBackupJob& job) override {
    const pb::BackupJob& record = job.record();
    const std::string missed = MissedBackupWindow(record, job.NowMs());
    if (!missed.empty()) return job.SaveOutcome(pb::BackupJob::EXPIRED, missed);
    Draft draft(job.records(), /*again=*/false);
    const auto file_system = job.FindFileSystem(draft);
    if (!file_system.ok()) return file_system.status();
    OPENEFS_RETURN_IF_ERROR(
        CheckBackupVault(draft, record.account(), record.backup().options().vault()));
    if (record.state() == pb::BackupJob::PENDING) {
      OPENEFS_RETURN_IF_ERROR(BeginBackupJob(job, file_system->fs_id()));
    }
    const auto repository = job.OpenStore();
    if (!repository.ok()) return repository.status();
    return record.backup().checkpoint().done() ? CompleteBackupJob(job, *file_system, *repository)
                                               : ContinueBackupJob(job, *file_system, *repository);
  }

  absl::Status CleanUp(ActiveBackupJob& job) override {
    OPENEFS_RETURN_IF_ERROR(ReleaseBackupSnapshots(job));
    const pb::BackupJob& record = job.record();
    const std::string failure =
        backup_keys::Key(backup_keys::kFailures, record.account(), record.file_system());
    return job.Dequeue([&](Draft& draft) {
      if (record.state() == pb::BackupJob::COMPLETED) return draft.Remove(failure);
      DiscardBackupOutput(draft, record);
      if (record.state() != pb::BackupJob::ABORTED && job.FindFileSystem(draft).ok()) {
        draft.PutText(failure, BackupJobKey(record));
      }
    });
  }
};

}  // namespace

std::unique_ptr<Job> MakeRunBackupsJob(BackupJobServices services) {
  return std::make_unique<RunBackupsJob>(backup_keys::kBackupQueues, std::move(services));
}

}  // namespace openefs::control
