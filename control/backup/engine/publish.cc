// A backup becomes a recovery point when its manifest is created. No manifest is ever replaced.
// The right store must show the packs before that, and the manifest afterwards.
#include <optional>
#include <string>
#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/engine.h"
#include "control/backup/engine/writer_fence.h"
#include "control/backup/repository/marker_set.h"
#include "control/backup/repository/pack_index.h"
#include "control/backup/repository/proven_points.h"
#include "metadata/contract/change_rows.h"

namespace openefs::control {
namespace {

using OptionalManifest = std::optional<pb::BackupManifest>;

absl::StatusOr<bool> ListsTree(const Repository& repository, const pb::BackupManifest& manifest,
                               bool is_proven) {
  const auto unhealthy =
      FindUnhealthyPacks(repository, manifest.file_system().id(), manifest.root(), is_proven);
  if (!unhealthy.ok() && !absl::IsDataLoss(unhealthy.status())) return unhealthy.status();
  return unhealthy.ok() && unhealthy->empty();
}

// A repair goes by the plain listing. If that finds nothing to repair, the job must wait.
absl::StatusOr<bool> IsTreeWhole(const Repository& repository, const pb::BackupManifest& manifest) {
  OPENEFS_ASSIGN_OR_RETURN(const bool is_whole,
                           ListsTree(repository, manifest, /*is_proven=*/true));
  if (is_whole) return true;
  OPENEFS_ASSIGN_OR_RETURN(const bool seems_whole,
                           ListsTree(repository, manifest, /*is_proven=*/false));
  if (!seems_whole) return false;
  return absl::UnavailableError("two listings of the store disagree about the backup's packs");
}

absl::Status ProveManifest(const Repository& repository, const pb::BackupManifest& manifest) {
  OPENEFS_ASSIGN_OR_RETURN(
      const auto points,
      ListProvenPoints(repository, manifest.file_system().id(), ObjectStore::Proof::kNewMark));
  if (points.contains(manifest.id())) return absl::OkStatus();
  return absl::UnavailableError("the store lacks the manifest, which a server has just accepted");
}

// Finds what an earlier attempt or another writer has published under the same name.
absl::StatusOr<OptionalManifest> FindPublished(const Repository& repository,
                                               const pb::BackupManifest& own) {
  const auto found = repository.ReadManifest({own.file_system().id(), own.id()});
  if (absl::IsNotFound(found.status())) return std::nullopt;
  if (!found.ok()) return found.status();
  OPENEFS_RETURN_IF_ERROR(ProveManifest(repository, *found));
  if (found->snapshot_uuid() != own.snapshot_uuid() || !HasPackIndex(found->root())) return *found;
  OPENEFS_ASSIGN_OR_RETURN(const bool is_whole, IsTreeWhole(repository, *found));
  if (!is_whole) return absl::DataLossError("the store has lost packs of the finished backup");
  return *found;
}

absl::StatusOr<OptionalManifest> PublishOrAdopt(const Repository& repository,
                                                const pb::BackupCheckpoint& checkpoint,
                                                pb::BackupManifest manifest) {
  if (!checkpoint.done()) return absl::FailedPreconditionError("the backup is incomplete");
  *manifest.mutable_root() = checkpoint.root();
  manifest.set_row_format(metadata::kChangeFormat);
  manifest.set_snapshot_uuid(checkpoint.snapshot_uuid());
  *manifest.mutable_lost() = checkpoint.lost();
  *manifest.mutable_lost_files() = checkpoint.lost_files();
  manifest.set_imbalance(checkpoint.imbalance());
  manifest.mutable_file_system()->clear_data_keys();
  OPENEFS_ASSIGN_OR_RETURN(OptionalManifest found, FindPublished(repository, manifest));
  if (found.has_value()) return found;

  const MarkerSet markers = BackupMarkers(repository, manifest.file_system().id());
  OPENEFS_ASSIGN_OR_RETURN(const bool is_whole, IsTreeWhole(repository, manifest));
  OPENEFS_ASSIGN_OR_RETURN(bool is_marked, markers.Contains(checkpoint.marker()));
  if (!is_whole || !is_marked) return std::nullopt;
  const absl::Status written = repository.WriteManifest(manifest);
  if (absl::IsAlreadyExists(written)) return FindPublished(repository, manifest);
  OPENEFS_RETURN_IF_ERROR(written);
  OPENEFS_RETURN_IF_ERROR(ProveManifest(repository, manifest));
  // If the marker is still there, every prune that lists these packs also lists the manifest.
  OPENEFS_ASSIGN_OR_RETURN(is_marked, markers.Contains(checkpoint.marker()));
  if (!is_marked) return absl::DataLossError("another writer pruned the store as the backup ended");
  return manifest;
}

}  // namespace

absl::StatusOr<OptionalManifest> FinishBackup(const BackupEngineContext& context,
                                              const pb::BackupCheckpoint& checkpoint,
                                              pb::BackupManifest manifest) {
  metadata::RecordStore records(&context.job.metadata, context.job.signal);
  OPENEFS_RETURN_IF_ERROR(AnnounceWriter(records, context.repository, manifest.file_system().id()));
  return PublishOrAdopt(context.repository, checkpoint, std::move(manifest));
}

absl::Status PublishBackup(const Repository& repository, const pb::BackupCheckpoint& checkpoint,
                           pb::BackupManifest manifest) {
  OPENEFS_ASSIGN_OR_RETURN(const OptionalManifest stored,
                           PublishOrAdopt(repository, checkpoint, std::move(manifest)));
  if (!stored.has_value()) return absl::FailedPreconditionError("the backup has lost packs");
  if (stored->snapshot_uuid() == checkpoint.snapshot_uuid()) return absl::OkStatus();
  return absl::AlreadyExistsError("the store already has another recovery point " + stored->id());
}

}  // namespace openefs::control
