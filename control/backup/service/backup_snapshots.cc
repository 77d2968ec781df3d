#include "control/backup/service/backup_snapshots.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/return_if_error.h"
#include "control/backup/service/job_records.h"
#include "control/backup/service/recovery_points.h"
#include "control/backup/service/suspension.h"
#include "control/file_systems/snapshots/catalog.h"

namespace openefs::control {
namespace {

constexpr std::string_view kBackupHolderPrefix = "backup/";
constexpr char kSuspendedHolder[] = "suspended-backup";

SnapshotCatalog SnapshotsOfJob(ActiveBackupJob& job) {
  return {&job.context().metadata, job.context().signal, job.record().account(),
          job.record().file_system()};
}

// It expires after the job at the latest, even if a process with a lapsed lease adds it late.
SnapshotHold HoldOfRunningJob(const pb::BackupJob& job) {
  const pb::BackupOptions& options = job.backup().options();
  const uint64_t minutes = options.start_window_minutes() + options.completion_window_minutes();
  return {BackupSnapshotHolder(job.id()), minutes * kBackupMinuteMs + kBackupDayMs};
}

// The id of the recovery point that was made from a snapshot; empty: none.
std::string PointMadeFrom(const pb::EfsSnapshot& snapshot) {
  for (const auto& [holder, hold] : snapshot.holds()) {
    if (hold.weak() && holder.starts_with(kBackupHolderPrefix))
      return holder.substr(kBackupHolderPrefix.size());
  }
  return "";
}

std::string SnapshotIdOfJob(const pb::BackupJob& job) {
  const std::string& id = job.backup().snapshot_id();
  return id.empty() ? SnapshotIdFor(BackupSnapshotHolder(job.id())) : id;
}

absl::StatusOr<bool> HoldIfAvailable(ActiveBackupJob& job, const std::string& id,
                                     const SnapshotHold& hold) {
  if (id.empty()) return false;
  const absl::Status held = SnapshotsOfJob(job).Hold(id, hold).status();
  if (!held.ok() && !absl::IsNotFound(held)) return held;
  return held.ok();
}

absl::Status UpdateSuspendedHolds(ActiveBackupJob& job) {
  const pb::BackupJob& record = job.record();
  if (record.store().empty()) return absl::OkStatus();  // it never started
  std::vector<std::string> kept;
  if (ShouldSuspendBackup(record))
    kept = {SnapshotIdOfJob(record), record.backup().base_snapshot_id()};
  const SnapshotHold hold{
      .holder = kSuspendedHolder, .for_ms = kKeepBackupSnapshotMs, .weak = true};
  for (const std::string& id : kept)
    OPENEFS_RETURN_IF_ERROR(HoldIfAvailable(job, id, hold).status());
  return SnapshotsOfJob(job).ReleaseAll(kSuspendedHolder, kept);
}

}  // namespace

std::string BackupSnapshotHolder(const std::string& id) {
  return std::string(kBackupHolderPrefix) + id;
}

absl::StatusOr<pb::EfsSnapshot> TakeBackupSnapshot(ActiveBackupJob& job) {
  const SnapshotHold hold = HoldOfRunningJob(job.record());
  const std::string id = SnapshotIdOfJob(job.record());
  auto taken = SnapshotsOfJob(job).Find(id);
  if (taken.ok() ? !taken->holds().contains(hold.holder) : absl::IsNotFound(taken.status()))
    taken = SnapshotsOfJob(job).Take({.id = id, .origin = pb::EfsSnapshot::BACKUP, .hold = hold});
  if (taken.ok() || absl::IsResourceExhausted(taken.status())) return taken;
  return absl::UnavailableError(taken.status().message());
}

absl::StatusOr<BackupBase> HoldBackupBase(ActiveBackupJob& job, const std::string& store) {
  SnapshotCatalog catalog = SnapshotsOfJob(job);
  const auto snapshots = catalog.List();
  if (!snapshots.ok()) return snapshots.status();
  for (auto snapshot = snapshots->rbegin(); snapshot != snapshots->rend(); ++snapshot) {
    const std::string id = PointMadeFrom(*snapshot);
    if (id.empty()) continue;
    Draft draft(job.records(), /*again=*/false);
    const auto point = FindRecoveryPoint(draft, job.record().account(), id);
    OPENEFS_RETURN_IF_ERROR(draft.status());
    if (!point || point->store() != store) continue;
    const auto held = catalog.Hold(snapshot->id(), HoldOfRunningJob(job.record()));
    if (held.ok()) return BackupBase{*held, *point};
    if (!absl::IsNotFound(held.status())) return held.status();
  }
  return BackupBase();
}

absl::StatusOr<pb::EfsSnapshot> FindBackupBase(ActiveBackupJob& job) {
  const std::string& id = job.record().backup().base_snapshot_id();
  if (id.empty()) return pb::EfsSnapshot();
  auto found = SnapshotsOfJob(job).Find(id);
  if (absl::IsNotFound(found.status())) return pb::EfsSnapshot();
  return found;
}

absl::StatusOr<bool> HoldSuspendedSnapshots(ActiveBackupJob& job, const pb::BackupJob& suspended) {
  const SnapshotHold hold = HoldOfRunningJob(job.record());
  OPENEFS_RETURN_IF_ERROR(
      HoldIfAvailable(job, suspended.backup().base_snapshot_id(), hold).status());
  return HoldIfAvailable(job, SnapshotIdOfJob(suspended), hold);
}

absl::Status KeepSnapshotAsBase(ActiveBackupJob& job) {
  const SnapshotHold hold{.holder = BackupSnapshotHolder(PointBeingWritten(job.record())),
                          .for_ms = kKeepBackupSnapshotMs,
                          .weak = true};
  return HoldIfAvailable(job, SnapshotIdOfJob(job.record()), hold).status();
}

absl::Status ReleaseBackupSnapshots(ActiveBackupJob& job) {
  SnapshotCatalog catalog = SnapshotsOfJob(job);
  const std::string holder = BackupSnapshotHolder(job.record().id());
  OPENEFS_RETURN_IF_ERROR(UpdateSuspendedHolds(job));
  if (!HasBackupJobFinished(job.record())) return catalog.ReleaseAll(holder);
  OPENEFS_RETURN_IF_ERROR(KeepSnapshotAsBase(job));
  const auto snapshots = catalog.List();
  if (!snapshots.ok()) return snapshots.status();
  for (const pb::EfsSnapshot& snapshot : *snapshots) {
    const std::string point = PointMadeFrom(snapshot);
    if (point.empty() || snapshot.number() >= job.record().backup().snapshot()) continue;
    OPENEFS_RETURN_IF_ERROR(catalog.Release(snapshot.id(), BackupSnapshotHolder(point)));
  }
  // The point's weak hold has replaced that of the job, unless their ids differ.
  if (PointOfBackupJob(job.record()) != job.record().id()) return catalog.ReleaseAll(holder);
  return catalog.ReleaseAll(holder, {SnapshotIdOfJob(job.record())});
}

}  // namespace openefs::control
