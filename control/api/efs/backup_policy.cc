#include "control/api/efs/backup_policy.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "control/api/efs/errors.h"
#include "control/backup/engine/stores.h"
#include "control/backup/service/default_backups.h"
#include "control/backup/service/recovery_points.h"

namespace openefs::control::efs {

bool HasBackupStore(const Call& call) {
  return !call.records.FindText(kCurrentBackupStore).empty();
}

std::optional<ApiError> ChooseBackups(const Call& call, bool wanted,
                                      pb::EfsFileSystem* file_system) {
  if (!wanted) {
    file_system->set_automatic_backups(false);
    file_system->set_backup_choice(pb::EfsFileSystem::DECLINED);
    return std::nullopt;
  }
  if (!HasBackupStore(call))
    return BadRequest(absl::StrCat("Backups cannot be enabled. ", kNoBackupStore));
  TurnOnBackups(call.records, call.services.clock.WallMs(), *file_system);
  return std::nullopt;
}

ApiReply BackupPolicyReply(const pb::EfsFileSystem& file_system) {
  const char* status = file_system.automatic_backups() ? "ENABLED" : "DISABLED";
  return Reply(200, {{"BackupPolicy", {{"Status", status}}}});
}

}  // namespace openefs::control::efs
