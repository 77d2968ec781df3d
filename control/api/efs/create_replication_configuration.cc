#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"

namespace openefs::control::efs {

ApiResult CreateReplicationConfiguration(const Call& call) {
  const std::string id = call.input.Text("SourceFileSystemId");
  if (!FindFileSystem(call, id)) return FileSystemNotFound(id);
  return ApiError{400,
                  "ValidationException",
                  "Replication to another file system is not supported; every file system is kept "
                  "in all Availability Zones.",
                  {}};
}

}  // namespace openefs::control::efs
