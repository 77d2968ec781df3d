#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/snapshot_restores.h"
#include "control/file_systems/transfer/restore.h"

namespace openefs::control::api {

ApiResult DescribeSnapshotRestore(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  const auto last = call.records.Find<pb::SnapshotRestore>(
      SnapshotRestoreKey(file_system->account(), file_system->id()));
  if (!last) return ApiError{404, "RestoreNotFound", "The file system was never restored.", {}};
  return efs::Reply(200, SnapshotRestoreDescription(*last));
}

}  // namespace openefs::control::api
