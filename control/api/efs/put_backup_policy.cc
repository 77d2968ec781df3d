#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"

namespace openefs::control::efs {

// Terraform sends DISABLED when it removes a policy.
ApiResult PutBackupPolicy(const Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  if (call.input.Part("BackupPolicy").Text("Status") != "DISABLED") {
    return BadRequest("Automatic backups are not supported; BackupPolicy.Status must be DISABLED.");
  }
  if (file_system->state() != pb::EFS_AVAILABLE) return NotAvailable(*file_system);
  return Reply(200, {{"BackupPolicy", {{"Status", "DISABLED"}}}});
}

}  // namespace openefs::control::efs
