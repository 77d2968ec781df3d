#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/core/resources/access_rules.h"

namespace openefs::control::efs {

ApiResult DeleteFileSystemPolicy(const Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  if (file_system->state() != pb::EFS_AVAILABLE) return NotAvailable(*file_system);
  file_system->clear_policy();
  OverrideInheritedPolicies(*file_system);
  Store(call, *file_system);
  return Reply(200);
}

}  // namespace openefs::control::efs
