#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/snapshots.h"

namespace openefs::control::api {

ApiResult ReleaseSnapshot(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  SnapshotCatalog catalog = CatalogOf(call, *file_system);
  const auto snapshot = catalog.Find(call.input.Text("SnapshotId"));
  if (!snapshot.ok()) return SnapshotError(snapshot.status());
  catalog.ReleaseIn(call.records, snapshot->id(), kUserHolderPrefix + call.input.Text("Holder"));
  return efs::Reply(204);
}

}  // namespace openefs::control::api
