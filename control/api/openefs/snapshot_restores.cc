#include "control/api/openefs/snapshot_restores.h"

#include "common/text.h"
#include "control/file_systems/transfer/restore.h"

namespace openefs::control::api {
namespace {

boost::json::object RestoreQuotasDescription(const pb::SnapshotRestore::Quotas& quotas) {
  boost::json::array directories;
  for (const std::string& path : quotas.paths()) directories.emplace_back(ToValidUtf8(path));
  return {{"Count", quotas.count()}, {"Directories", std::move(directories)}};
}

}  // namespace

boost::json::object SnapshotRestoreDescription(const pb::SnapshotRestore& restore) {
  const bool runs = restore.state() != pb::SnapshotRestore::PENDING && !HasRestoreEnded(restore);
  boost::json::object description = {
      {"FileSystemId", restore.file_system()},
      {"SnapshotId", restore.snapshot()},
      {"SafetySnapshotId", restore.safety_snapshot()},
      {"SafetySnapshotName", restore.safety_name()},
      {"Status", runs ? "RUNNING" : pb::SnapshotRestore::State_Name(restore.state())},
      {"PercentDone", RestorePercentDone(restore)},
      {"CreationTime", restore.created_ms() / 1'000}};
  if (const auto seconds = RestoreSecondsLeft(restore)) description["SecondsLeft"] = *seconds;
  if (HasRestoreEnded(restore)) description["CompletionTime"] = restore.updated_ms() / 1'000;
  if (!restore.failure().empty()) description["StatusMessage"] = restore.failure();
  if (restore.has_deleted_quotas())
    description["DeletedQuotas"] = RestoreQuotasDescription(restore.deleted_quotas());
  if (restore.has_restored_quotas())
    description["RestoredQuotas"] = RestoreQuotasDescription(restore.restored_quotas());
  return description;
}

}  // namespace openefs::control::api
