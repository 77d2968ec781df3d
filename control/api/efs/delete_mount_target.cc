#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/core/resources/mount_target_removal.h"

namespace openefs::control::efs {

ApiResult DeleteMountTarget(const Call& call) {
  const std::string id = call.input.Text("MountTargetId");
  const auto mount_target = FindMountTarget(call, id);
  if (!mount_target && call.records.again()) return Reply(204);
  if (!mount_target) return MountTargetNotFound(id);
  RemoveMountTarget(call.records, *mount_target,
                    static_cast<uint64_t>(call.services.clock.WallMs()));
  return Reply(204);
}

}  // namespace openefs::control::efs
