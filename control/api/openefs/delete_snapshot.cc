#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/snapshots.h"

namespace openefs::control::api {

ApiResult DeleteSnapshot(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  SnapshotCatalog catalog = CatalogOf(call, *file_system);
  const auto snapshot = catalog.Find(call.input.Text("SnapshotId"));
  if (!snapshot.ok()) return SnapshotError(snapshot.status());
  if (const absl::Status deleted = catalog.Delete(snapshot->id()); !deleted.ok()) {
    return SnapshotError(deleted);
  }
  // Frees the name at once. If this fails, tend_snapshots does it.
  catalog.Drop(*snapshot, snapshot->number()).IgnoreError();
  return efs::Reply(204);
}

}  // namespace openefs::control::api
