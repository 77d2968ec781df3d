#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/snapshots.h"
#include "proto/efs_keys.h"

namespace openefs::control::api {

ApiResult DescribeSnapshotPolicy(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  const auto policy = call.records.Find<pb::EfsSnapshotPolicy>(
      efs_keys::SnapshotPolicy(file_system->account(), file_system->id()));
  return efs::Reply(200, SnapshotPolicyDescription(policy.value_or(pb::EfsSnapshotPolicy())));
}

}  // namespace openefs::control::api
