#include "csi/controller/snapshots.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"

namespace openefs::csi {
namespace {

constexpr size_t kRecentSnapshots = 1'000;

}  // namespace

absl::StatusOr<v1::CreateSnapshotResponse> Snapshots::Create(
    const v1::CreateSnapshotRequest& request) {
  if (request.name().empty()) return absl::InvalidArgumentError("The snapshot's name is missing.");
  OPENEFS_RETURN_IF_ERROR(CheckSnapshotParameters(request));
  OPENEFS_ASSIGN_OR_RETURN(const VolumeId volume, ParseVolumeId(request.source_volume_id()));
  if (!volume.IsWholeFileSystem()) {
    return absl::InvalidArgumentError(
        "Only a whole file system has snapshots, not a path, access point or read-only restore.");
  }
  const SnapshotId named{volume.file_system, ownership_.SnapshotNameOf(request.name())};
  OPENEFS_RETURN_IF_ERROR(CheckNameIsFree(named));

  OPENEFS_ASSIGN_OR_RETURN(const FileSystemInfo file_system, api_.Describe(volume.file_system));
  std::optional<SnapshotInfo> snapshot;
  if (file_system.tags.contains(kDeletedVolumeTag)) {  // only a retry can succeed
    OPENEFS_ASSIGN_OR_RETURN(snapshot, api_.FindSnapshot(named));
    if (!snapshot) return absl::NotFoundError("The volume " + file_system.id + " is deleted.");
  } else {
    OPENEFS_ASSIGN_OR_RETURN(snapshot, api_.CreateSnapshot(file_system.id, named.snapshot,
                                                           ownership_.TokenOf(request.name())));
  }
  v1::CreateSnapshotResponse response;
  v1::Snapshot& reply = *response.mutable_snapshot();
  reply.set_snapshot_id(SnapshotId{file_system.id, snapshot->id}.Text());
  reply.set_source_volume_id(request.source_volume_id());
  reply.set_size_bytes(CapacityOf(file_system));  // Kubernetes refuses smaller restores
  reply.mutable_creation_time()->set_seconds(snapshot->created_s);
  reply.set_ready_to_use(true);
  Log(LogLevel::kInfo, "csi.snapshot_created",
      {{"name", request.name()}, {"snapshot", reply.snapshot_id()}});
  return response;
}

// CSI wants a name refused if another volume has it. The API's names are per file system, and
// asking every one would take too long, so only this process's recent names are checked.
// Kubernetes never reuses a name.
absl::Status Snapshots::CheckNameIsFree(const SnapshotId& wanted) {
  SnapshotId earlier = wanted;
  {
    MutexLock lock(mu_);
    const auto found = std::ranges::find(recent_, wanted.snapshot, &SnapshotId::snapshot);
    if (found != recent_.end()) earlier = *found;
  }
  if (earlier.file_system != wanted.file_system) {
    OPENEFS_ASSIGN_OR_RETURN(const auto snapshot, api_.FindSnapshot(earlier));
    if (snapshot) {
      return absl::AlreadyExistsError(
          absl::StrCat("The name belongs to a snapshot of ", earlier.file_system, "."));
    }
  }
  MutexLock lock(mu_);
  recent_.push_front(wanted);
  if (recent_.size() > kRecentSnapshots) recent_.pop_back();
  return absl::OkStatus();
}

absl::Status Snapshots::Delete(const v1::DeleteSnapshotRequest& request) {
  const absl::StatusOr<SnapshotId> id = ParseSnapshotId(request.snapshot_id());
  if (!id.ok()) return absl::IsNotFound(id.status()) ? absl::OkStatus() : id.status();
  OPENEFS_ASSIGN_OR_RETURN(const auto snapshot, api_.FindSnapshot(*id));
  if (snapshot && !ownership_.Owns(*snapshot)) {
    return absl::FailedPreconditionError(absl::StrCat("The driver leaves ", id->Text(),
                                                      " alone, because cluster ",
                                                      ownership_.cluster(), " did not take it."));
  }
  if (snapshot) {
    OPENEFS_RETURN_IF_ERROR(api_.DeleteSnapshot({id->file_system, snapshot->id}));
    Log(LogLevel::kInfo, "csi.snapshot_deleted", {{"snapshot", id->Text()}});
  }
  return volumes_.Collect(id->file_system);
}

}  // namespace openefs::csi
