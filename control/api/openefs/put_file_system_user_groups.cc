#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/home_directories.h"

namespace openefs::control::api {

ApiResult PutFileSystemUserGroups(const efs::Call& call) {
  auto found = FindFileSystemForHomes(call, "user groups");
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  auto& file_system = std::get<pb::EfsFileSystem>(found);
  file_system.set_user_groups(call.input.Flag("Enabled"));
  if (file_system.restoring()) file_system.mutable_origin()->set_own_user_groups(true);
  efs::Store(call, file_system);
  return efs::Reply(200, {{"Enabled", file_system.user_groups()}});
}

}  // namespace openefs::control::api
