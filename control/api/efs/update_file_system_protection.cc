#include "control/api/efs/actions.h"
#include "control/api/efs/describe.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"

namespace openefs::control::efs {

ApiResult UpdateFileSystemProtection(const Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  const std::string protection = call.input.Text("ReplicationOverwriteProtection");
  if (protection != "ENABLED" && protection != "DISABLED") {
    return BadRequest("ReplicationOverwriteProtection must be ENABLED or DISABLED.");
  }
  if (file_system->state() != pb::EFS_AVAILABLE) return NotAvailable(*file_system);
  if (file_system->replication_destination()) {
    return ApiError{409,
                    "ReplicationAlreadyExists",
                    "File system '" + id + "' is the destination of a replication.",
                    {}};
  }
  file_system->set_overwrite_allowed(protection == "DISABLED");
  Store(call, *file_system);
  return Reply(200, DescribeProtection(*file_system));
}

}  // namespace openefs::control::efs
