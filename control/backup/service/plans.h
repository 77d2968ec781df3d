// When a backup plan runs and what it selects, and the plan behind EFS's backup policy.
#pragma once

#include <cstdint>
#include <string>

#include "control/core/records/draft.h"
#include "proto/backup.pb.h"

namespace openefs::control {

inline constexpr char kAutomaticBackupPlan[] = "aws/efs/automatic-backup-plan";  // id and name
inline constexpr char kAutomaticBackupVault[] = "aws/efs/automatic-backup-vault";
inline constexpr char kDefaultBackupTimeZone[] = "Etc/UTC";

// With the windows that AWS uses when a request names none.
pb::BackupOptions DefaultBackupOptions(const std::string& vault);

// Sets the rule's next run. INVALID_ARGUMENT: its schedule or time zone is wrong.
absl::Status ScheduleBackupRule(uint64_t now_ms, pb::BackupRule& rule);

bool SelectsFileSystem(const pb::BackupSelection& selection, const std::string& region,
                       const pb::EfsFileSystem& file_system);

pb::BackupPlan NewAutomaticBackupPlan(const std::string& account, uint64_t now_ms);
// Creates the account's automatic plan and vault unless they exist.
void EnsureAutomaticBackupPlan(Draft& draft, const std::string& account, uint64_t now_ms);

}  // namespace openefs::control
