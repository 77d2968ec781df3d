#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {

// The front-end that listens there hears of it, and breaks the connections. One that does not hear
// goes on for a while, so the address is nobody else's yet
// (control/provisioning/release_addresses.cc).
ApiResult DeleteMountTarget(const Call& call) {
  const std::string id = call.input.Text("MountTargetId");
  const auto mount_target = FindMountTarget(call, id);
  if (!mount_target && call.records.again()) return Reply(204);
  if (!mount_target) return MountTargetNotFound(id);
  call.records.Remove(efs_keys::MountTarget(mount_target->account(), mount_target->id()));
  call.records.Remove(efs_keys::MountTargetIn(mount_target->file_system(),
                                              mount_target->access_point(), mount_target->zone()));
  for (const std::string& address : metadata::AddressesOf(*mount_target)) {
    call.records.PutText(efs_keys::RestingAddress(address),
                         efs_keys::MountTarget(mount_target->account(), mount_target->id()));
  }
  if (auto file_system = FindFileSystem(call, mount_target->file_system())) {
    file_system->set_mount_targets(file_system->mount_targets() - 1);
    file_system->set_mount_target_deleted_ms(static_cast<uint64_t>(call.services.clock.WallMs()));
    Store(call, *file_system);
  }
  if (mount_target->access_point().empty()) return Reply(204);
  if (auto access_point = FindAccessPoint(call, mount_target->access_point())) {
    access_point->set_mount_targets(access_point->mount_targets() - 1);
    Store(call, *access_point);
  }
  return Reply(204);
}

}  // namespace openefs::control::efs
