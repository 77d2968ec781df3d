#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/snapshots.h"
#include "proto/efs_keys.h"

namespace openefs::control::api {

ApiResult HoldSnapshot(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  if (file_system->state() != pb::EFS_AVAILABLE) return efs::NotAvailable(*file_system);
  SnapshotCatalog catalog = CatalogOf(call, *file_system);
  auto snapshot = catalog.Find(call.input.Text("SnapshotId"));
  if (snapshot.ok()) {
    snapshot =
        catalog.HoldIn(call.records, snapshot->id(), kUserHolderPrefix + call.input.Text("Holder"));
  }
  if (!snapshot.ok()) return SnapshotError(snapshot.status());
  call.records.PutText(efs_keys::LastDependent(file_system->account(), file_system->id()),
                       call.fresh_id);
  return efs::Reply(200, SnapshotDescription(*snapshot));
}

}  // namespace openefs::control::api
