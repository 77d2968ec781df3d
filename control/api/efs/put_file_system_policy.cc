#include "control/api/efs/actions.h"
#include "control/api/efs/check_policy.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/core/resources/access_rules.h"

namespace openefs::control::efs {

ApiResult PutFileSystemPolicy(const Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  if (auto error = CheckPolicy(call, *file_system)) return *error;
  if (file_system->state() != pb::EFS_AVAILABLE) return NotAvailable(*file_system);
  file_system->set_policy(call.input.Text("Policy"));
  OverrideInheritedPolicies(*file_system);
  Store(call, *file_system);
  return Reply(200, {{"FileSystemId", file_system->id()}, {"Policy", file_system->policy()}});
}

}  // namespace openefs::control::efs
