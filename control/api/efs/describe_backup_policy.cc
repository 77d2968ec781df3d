#include "control/api/efs/actions.h"
#include "control/api/efs/backup_policy.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"

namespace openefs::control::efs {

ApiResult DescribeBackupPolicy(const Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  return BackupPolicyReply(*file_system);
}

}  // namespace openefs::control::efs
