// A restore copies a recovery point in checkpointed steps. A new file system stays "creating", so
// that nobody mounts a part of it. It becomes available in the transaction that completes the job,
// and is deleted if the job fails.
#include <memory>
#include <utility>

#include "common/return_if_error.h"
#include "common/text.h"
#include "control/backup/plans.h"
#include "control/backup/queue_runner.h"
#include "control/backup/record_keys.h"
#include "control/backup/recovery_points.h"
#include "control/backup/restore_settings.h"
#include "control/records/typed_records.h"
#include "control/resources/network.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

PointName PointToRestore(const pb::BackupJob& job) {
  return {job.restore().point().source().id(), job.restore().point().id()};
}

absl::Status ContinueRestoreJob(ActiveBackupJob& job, const pb::EfsFileSystem& file_system,
                                const Repository& repository) {
  const auto engine = job.EngineFor(file_system, repository);
  if (!engine.ok()) return engine.status();
  const pb::BackupJob::Restore& restore = job.record().restore();
  const RestoreTask task{job.record().id(),     PointToRestore(job.record()),
                         restore.directory(),   {restore.paths().begin(), restore.paths().end()},
                         file_system.account(), file_system.id()};
  const auto checkpoint = RunRestoreStep(*engine, task, restore.checkpoint());
  if (!checkpoint.ok()) return checkpoint.status();
  return job.SaveProgress([&](Draft&, pb::BackupJob& record) {
    *record.mutable_restore()->mutable_checkpoint() = *checkpoint;
    if (checkpoint->done() && !record.restore().new_file_system())
      record.set_state(pb::BackupJob::COMPLETED);
    return absl::OkStatus();
  });
}

absl::Status ConfigureRestoredFileSystem(ActiveBackupJob& job, const Repository& repository) {
  const auto manifest = repository.ReadManifest(PointToRestore(job.record()));
  if (!manifest.ok()) return manifest.status();
  const auto network = ReadNetwork(job.records());
  if (!network.ok()) return network.status();
  return job.SaveProgress([&](Draft& draft, pb::BackupJob& record) {
    auto file_system = job.FindFileSystem(draft);
    if (!file_system.ok()) return file_system.status();
    if (!RestoreNextAccessPoints(draft, *manifest, record, *file_system)) {
      RestoreFileSystemSettings(*manifest, record, ToValidUtf8(network->region), *file_system);
      OPENEFS_RETURN_IF_ERROR(
          RestoreAccessRules(job.records(), draft, *manifest, record, *file_system));
      if (file_system->automatic_backups())
        EnsureAutomaticBackupPlan(draft, record.account(), job.NowMs());
      file_system->set_restoring(false);
      file_system->set_state(pb::EFS_AVAILABLE);
      record.set_state(pb::BackupJob::COMPLETED);
    }
    draft.Put(efs_keys::FileSystem(record.account(), record.file_system()), *file_system);
    return absl::OkStatus();
  });
}

class RunRestoresJob final : public BackupQueueRunner {
 public:
  using BackupQueueRunner::BackupQueueRunner;
  const char* name() const override { return "run_restores"; }

 private:
  absl::Status Advance(ActiveBackupJob& job) override {
    const pb::BackupJob& record = job.record();
    Draft draft(job.records(), /*again=*/false);
    const auto file_system = job.FindFileSystem(draft);
    if (!file_system.ok()) return file_system.status();
    if (file_system->state() == pb::EFS_ERROR) {
      return absl::UnavailableError("The cluster cannot create the new file system.");
    }
    if (file_system->fs_id() == 0) return absl::OkStatus();  // waits for settle_file_systems
    OPENEFS_RETURN_IF_ERROR(
        CheckBackupVault(draft, record.account(), record.restore().point().vault()));
    const auto repository = job.OpenStore();
    if (!repository.ok()) return repository.status();
    return record.restore().checkpoint().done()
               ? ConfigureRestoredFileSystem(job, *repository)
               : ContinueRestoreJob(job, *file_system, *repository);
  }

  absl::Status CleanUp(ActiveBackupJob& job) override {
    const pb::BackupJob& record = job.record();
    return job.Dequeue([&](Draft& draft) {
      auto point = FindRecoveryPoint(draft, record.account(), record.restore().point().id());
      if (point && point->restores() > 0) {
        point->set_restores(point->restores() - 1);
        if (record.state() == pb::BackupJob::COMPLETED)
          point->set_last_restore_ms(record.ended_ms());
        StoreRecoveryPoint(draft, *point);
      }
      auto file_system = job.FindFileSystem(draft);
      if (record.restore().new_file_system() && file_system.ok() && file_system->restoring()) {
        file_system->set_state(pb::EFS_DELETING);
        draft.Put(efs_keys::FileSystem(record.account(), record.file_system()), *file_system);
      }
    });
  }
};

}  // namespace

std::unique_ptr<Job> MakeRunRestoresJob(BackupJobServices services) {
  return std::make_unique<RunRestoresJob>(backup_keys::kRestoreQueues, std::move(services));
}

}  // namespace openefs::control
