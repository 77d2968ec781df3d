#include "control/backup/backup_snapshots.h"

#include <cstdint>
#include <string>
#include <string_view>

#include "common/return_if_error.h"
#include "control/backup/recovery_points.h"
#include "control/snapshots/catalog.h"

namespace openefs::control {
namespace {

constexpr std::string_view kBackupHolderPrefix = "backup/";

// A base keeps deleted data in the cluster. Monthly backups still find theirs.
constexpr uint64_t kKeepBackupBaseMs = 40 * kBackupDayMs;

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

}  // namespace

std::string BackupSnapshotHolder(const std::string& id) {
  return std::string(kBackupHolderPrefix) + id;
}

absl::StatusOr<pb::EfsSnapshot> TakeBackupSnapshot(ActiveBackupJob& job) {
  const SnapshotHold hold = HoldOfRunningJob(job.record());
  auto taken = SnapshotsOfJob(job).Take(
      {.id = SnapshotIdFor(hold.holder), .origin = pb::EfsSnapshot::BACKUP, .hold = hold});
  if (taken.ok() || absl::IsResourceExhausted(taken.status()) ||
      absl::IsUnimplemented(taken.status()))
    return taken;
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
    if (held.ok()) return BackupBase{held->number(), *point};
    if (!absl::IsNotFound(held.status())) return held.status();
  }
  return BackupBase();
}

absl::Status ReleaseBackupSnapshots(ActiveBackupJob& job) {
  SnapshotCatalog catalog = SnapshotsOfJob(job);
  const std::string holder = BackupSnapshotHolder(job.record().id());
  if (job.record().state() != pb::BackupJob::COMPLETED) return catalog.ReleaseAll(holder);
  const std::string own = SnapshotIdFor(holder);
  const auto kept =
      catalog.Hold(own, {.holder = holder, .for_ms = kKeepBackupBaseMs, .weak = true});
  if (!kept.ok() && !absl::IsNotFound(kept.status())) return kept.status();
  const auto snapshots = catalog.List();
  if (!snapshots.ok()) return snapshots.status();
  for (const pb::EfsSnapshot& snapshot : *snapshots) {
    const std::string point = PointMadeFrom(snapshot);
    if (point.empty() || snapshot.number() >= job.record().backup().snapshot()) continue;
    OPENEFS_RETURN_IF_ERROR(catalog.Release(snapshot.id(), BackupSnapshotHolder(point)));
  }
  return catalog.ReleaseAll(holder, {own});
}

}  // namespace openefs::control
