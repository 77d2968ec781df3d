#include "control/api/efs/errors.h"
#include "control/api/efs/feature_version.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/cluster/groups/snapshot_coordinator.h"
#include "control/core/resources/metadata_error.h"
#include "metadata/contract/features.h"

namespace openefs::control::api {
namespace {

std::optional<ApiError> RefuseOldFeatureVersion(const efs::Call& call,
                                                const pb::EfsFileSystem& file_system) {
  constexpr uint32_t kNeeded = metadata::kRulesDeletionProtection;
  if (file_system.state() == pb::EFS_CREATING)  // it has no group to ask yet
    return efs::RefuseBeforeUpgrade(call, kNeeded, "Deletion protection");
  const auto version = SnapshotCoordinator(&call.services.metadata, std::make_shared<StopSignal>(),
                                           file_system.fs_id())
                           .FeatureVersion();
  if (!version.ok()) return ErrorOf(version.status());
  if (*version >= kNeeded) return std::nullopt;
  return efs::BadRequest("Deletion protection needs `openefs cluster upgrade` first.");
}

}  // namespace

ApiResult PutDeletionProtection(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  const bool enabled = call.input.Flag("DeletionProtection");
  if (enabled) {
    // A failed restore deletes the file system that it was still creating.
    if (!efs::IsAvailable(call, *file_system)) return efs::NotAvailable(*file_system);
    if (auto error = RefuseOldFeatureVersion(call, *file_system)) return *error;
  }
  file_system->set_deletion_protection(enabled);
  efs::Store(call, *file_system);
  return efs::Reply(200, {{"DeletionProtection", enabled}});
}

}  // namespace openefs::control::api
