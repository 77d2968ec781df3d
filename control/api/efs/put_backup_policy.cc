#include "control/api/efs/actions.h"
#include "control/api/efs/backup_policy.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"

namespace openefs::control::efs {

// Terraform sends DISABLED when it removes a policy.
ApiResult PutBackupPolicy(const Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  const std::string status = call.input.Part("BackupPolicy").Text("Status");
  if (status != "ENABLED" && status != "DISABLED") {
    return BadRequest("BackupPolicy.Status must be ENABLED or DISABLED.");
  }
  if (file_system->state() != pb::EFS_AVAILABLE) return NotAvailable(*file_system);
  if (auto error = ChooseBackups(call, status == "ENABLED", &*file_system)) return *error;
  Store(call, *file_system);
  return BackupPolicyReply(*file_system);
}

}  // namespace openefs::control::efs
