#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"

namespace openefs::control::api {

ApiResult PutDeletionProtection(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  const bool enabled = call.input.Flag("DeletionProtection");
  // A failed restore deletes the file system that it was still creating.
  if (enabled && !efs::IsAvailable(call, *file_system)) return efs::NotAvailable(*file_system);
  file_system->set_deletion_protection(enabled);
  efs::Store(call, *file_system);
  return efs::Reply(200, {{"DeletionProtection", enabled}});
}

}  // namespace openefs::control::api
