#include <algorithm>

#include "absl/strings/str_cat.h"
#include "control/api/efs/actions.h"
#include "control/api/efs/delete_file_system.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/snapshots.h"
#include "proto/efs_keys.h"

namespace openefs::control::api {

// DeleteFileSystem, unless users have snapshots of it.
ApiResult DeleteUnusedFileSystem(const efs::Call& call) {
  const auto file_system = efs::FindFileSystem(call, call.input.Text("FileSystemId"));
  if (!file_system || file_system->state() == pb::EFS_DELETING) return efs::DeleteFileSystem(call);
  call.records.FindText(efs_keys::LastDependent(file_system->account(), file_system->id()));
  const auto snapshots = CatalogOf(call, *file_system).List();
  if (!snapshots.ok()) return SnapshotError(snapshots.status());
  const auto wanted = std::ranges::count_if(*snapshots, IsWantedByUser);
  if (wanted == 0) return efs::DeleteOrRefuse(call, "FileSystemMounted");
  return ApiError{409,
                  "FileSystemHasSnapshots",
                  absl::StrCat("File system '", file_system->id(), "' has snapshots (", wanted,
                               ") that users have taken or hold; delete them first."),
                  {}};
}

}  // namespace openefs::control::api
