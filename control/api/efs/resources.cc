#include "control/api/efs/resources.h"

#include "common/policy/arn.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {

std::string IdOf(const Call& call, const std::string& id_or_arn) {
  const std::string id = id_or_arn.substr(id_or_arn.rfind('/') + 1);
  const std::string& region = call.services.network.region;
  const std::string& account = call.caller.account;
  const bool ours = id_or_arn == id || id_or_arn == policy::FileSystemArn(region, account, id) ||
                    id_or_arn == policy::AccessPointArn(region, account, id);
  return ours ? id : id_or_arn;
}

std::optional<pb::EfsFileSystem> FindFileSystem(const Call& call, const std::string& id_or_arn) {
  return call.records.Find<pb::EfsFileSystem>(
      efs_keys::FileSystem(call.caller.account, IdOf(call, id_or_arn)));
}

std::optional<pb::EfsAccessPoint> FindAccessPoint(const Call& call, const std::string& id_or_arn) {
  return call.records.Find<pb::EfsAccessPoint>(
      efs_keys::AccessPoint(call.caller.account, IdOf(call, id_or_arn)));
}

std::optional<pb::EfsMountTarget> FindMountTarget(const Call& call, const std::string& id) {
  return call.records.Find<pb::EfsMountTarget>(efs_keys::MountTarget(call.caller.account, id));
}

bool IsAvailable(const Call& call, const pb::EfsFileSystem& file_system) {
  return file_system.state() == pb::EFS_AVAILABLE ||
         call.records.Creates(efs_keys::FileSystem(file_system.account(), file_system.id()));
}

void Store(const Call& call, const pb::EfsFileSystem& file_system) {
  call.records.Put(efs_keys::FileSystem(file_system.account(), file_system.id()), file_system);
}

void Store(const Call& call, const pb::EfsAccessPoint& access_point) {
  call.records.Put(efs_keys::AccessPoint(access_point.account(), access_point.id()), access_point);
}

void Store(const Call& call, const pb::EfsMountTarget& mount_target) {
  call.records.Put(efs_keys::MountTarget(mount_target.account(), mount_target.id()), mount_target);
}

}  // namespace openefs::control::efs
