#include "control/core/resources/mount_target_removal.h"

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// For a mount target that takes its place (KeepAccess in control/api/efs/security_groups.cc).
void RememberGroups(const pb::EfsMountTarget& target, pb::AttachedGroups& former) {
  *former.mutable_security_groups() = target.security_groups();
  former.set_default_group_named(target.default_group_named());
}

}  // namespace

void RemoveMountTarget(Draft& draft, const pb::EfsMountTarget& target, uint64_t now_ms) {
  const std::string key = efs_keys::MountTarget(target.account(), target.id());
  draft.Remove(key);
  draft.Remove(efs_keys::MountTargetIn(target.file_system(), target.access_point(), target.zone()));
  for (const std::string& address : metadata::AddressesOf(target))
    draft.PutText(efs_keys::RestingAddress(address), key);
  const std::string owner_key = efs_keys::FileSystem(target.account(), target.file_system());
  if (auto owner = draft.Find<pb::EfsFileSystem>(owner_key)) {
    owner->set_mount_targets(owner->mount_targets() - 1);
    owner->set_mount_target_deleted_ms(now_ms);
    if (target.access_point().empty()) RememberGroups(target, *owner->mutable_former_groups());
    draft.Put(owner_key, *owner);
  }
  if (target.access_point().empty()) return;
  const std::string point_key = efs_keys::AccessPoint(target.account(), target.access_point());
  if (auto point = draft.Find<pb::EfsAccessPoint>(point_key)) {
    point->set_mount_targets(point->mount_targets() - 1);
    RememberGroups(target, *point->mutable_former_groups());
    draft.Put(point_key, *point);
  }
}

absl::StatusOr<bool> RemoveSomeMountTargets(metadata::RecordStore& records,
                                            const std::string& file_system, uint64_t now_ms) {
  constexpr uint32_t kAtOnce = 32;  // a commit each
  OPENEFS_ASSIGN_OR_RETURN(const auto page,
                           records.List(efs_keys::MountTargetsOf(file_system), "", kAtOnce));
  for (const metadata::Record& place : page.records) {
    OPENEFS_RETURN_IF_ERROR(Decide(records, [&](Draft& draft) {
      draft.Remove(place.key);
      if (const auto target = draft.Find<pb::EfsMountTarget>(place.value))
        RemoveMountTarget(draft, *target, now_ms);
      return true;
    }));
  }
  return page.end;
}

}  // namespace openefs::control
