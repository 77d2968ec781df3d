#include "absl/strings/str_cat.h"
#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/mount_target_places.h"
#include "control/api/efs/procedure.h"
#include "control/api/efs/resources.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {

// Its directory stays.
ApiResult DeleteAccessPoint(const Call& call) {
  const std::string id = call.input.Text("AccessPointId");
  const auto access_point = FindAccessPoint(call, id);
  if (!access_point && call.records.again()) return Reply(204);
  if (!access_point) return AccessPointNotFound(id);
  if (call.input.Flag("WithMountTargets")) {
    for (const pb::EfsMountTarget& target :
         MountTargetsLeadingTo(call, access_point->file_system(), access_point->id())) {
      if (auto error = RunStep(call, "DeleteMountTarget", {{"MountTargetId", target.id()}}))
        return *error;
    }
  } else if (access_point->mount_targets() > 0) {
    return BadRequest(absl::StrCat("Access point '", access_point->id(),
                                   "' has mount targets of its own (",
                                   access_point->mount_targets(), "); delete them first."));
  }
  const std::string& account = access_point->account();
  call.records.Remove(efs_keys::AccessPoint(account, access_point->id()));
  call.records.Remove(efs_keys::AccessPointOf(access_point->file_system(), access_point->id()));
  call.records.Remove(efs_keys::ClientToken(account, access_point->client_token()));
  call.records.PutText(efs_keys::AccessPointDeletions(access_point->id()), access_point->id());
  if (auto file_system = FindFileSystem(call, access_point->file_system())) {
    file_system->set_access_points(file_system->access_points() - 1);
    file_system->mutable_access_point_rates()->erase(access_point->id());
    Store(call, *file_system);
  }
  return Reply(204);
}

}  // namespace openefs::control::efs
