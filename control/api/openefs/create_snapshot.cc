#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/snapshots.h"

namespace openefs::control::api {

ApiResult CreateSnapshot(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  if (file_system->state() != pb::EFS_AVAILABLE) return efs::NotAvailable(*file_system);
  std::string name = call.input.Text("Name");
  if (name.empty()) name = DatedSnapshotName("manual", call.services.clock.WallMs());
  if (IsSnapshotId(name)) return efs::BadRequest("Name must not have the form of a snapshot's id.");
  const std::string token =
      call.input.Has("ClientToken") ? call.input.Text("ClientToken") : call.fresh_id;
  const auto snapshot =
      CatalogOf(call, *file_system)
          .Take({.id = SnapshotIdFor("manual/" + file_system->id() + "/" + token),
                 .name = name,
                 .retain_ms = static_cast<uint64_t>(call.input.Number("RetainMinutes")) * 60'000});
  if (!snapshot.ok()) return SnapshotError(snapshot.status());
  return efs::Reply(201, SnapshotDescription(*snapshot));
}

}  // namespace openefs::control::api
