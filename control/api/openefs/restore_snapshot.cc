#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/snapshot_restores.h"
#include "control/api/openefs/snapshots.h"
#include "control/backup/service/running_restores.h"
#include "control/file_systems/transfer/restore.h"

namespace openefs::control::api {
namespace {

pb::SnapshotRestore NewSnapshotRestore(const efs::Call& call, const pb::EfsFileSystem& file_system,
                                       const pb::EfsSnapshot& target) {
  constexpr size_t kNameDigits = 4;  // for restores within one second
  pb::SnapshotRestore restore;
  restore.set_account(file_system.account());
  restore.set_file_system(file_system.id());
  restore.set_fs_id(file_system.fs_id());
  restore.set_snapshot(target.id());
  restore.set_snapshot_number(target.number());
  restore.set_created_ms(call.services.clock.WallMs());
  const std::string safety = SnapshotIdFor("restore/" + call.fresh_id);
  restore.set_safety_snapshot(safety);
  restore.set_safety_name(DatedSnapshotName("before-restore", restore.created_ms()) + "-" +
                          safety.substr(safety.size() - kNameDigits));
  restore.set_safety_retain_ms(static_cast<uint64_t>(call.input.Number("RetainMinutes")) * 60'000);
  return restore;
}

}  // namespace

ApiResult RestoreSnapshot(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  if (file_system->state() != pb::EFS_AVAILABLE) return efs::NotAvailable(*file_system);
  if (file_system->replication_destination())
    return efs::BadRequest("The file system is a read-only replica. Delete its replication first.");
  const auto target = CatalogOf(call, *file_system).Find(call.input.Text("SnapshotId"));
  if (!target.ok()) return SnapshotError(target.status());
  const std::string token =
      call.input.Has("ClientToken") ? call.input.Text("ClientToken") : call.fresh_id;
  const auto last = call.records.Find<pb::SnapshotRestore>(
      SnapshotRestoreKey(file_system->account(), file_system->id()));
  if (last && last->token() == token) {
    if (last->snapshot() == target->id()) return efs::Reply(202, SnapshotRestoreDescription(*last));
    return efs::BadRequest("ClientToken was used to restore another snapshot.");
  }
  if ((last && !HasRestoreEnded(*last)) || HasActiveRestoreJob(call.records, *file_system))
    return ApiError{409, "RestoreInProgress", "The file system is already being restored.", {}};
  pb::SnapshotRestore restore = NewSnapshotRestore(call, *file_system, *target);
  restore.set_token(token);
  StoreSnapshotRestore(call.records, restore);
  return efs::Reply(202, SnapshotRestoreDescription(restore));
}

}  // namespace openefs::control::api
