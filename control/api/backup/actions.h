// The actions of AWS Backup (docs/users/backups.md), one file each.
#pragma once

#include <vector>

#include "control/api/efs/call.h"

namespace openefs::control::backup {

using efs::Call;
using efs::Reply;

inline constexpr char kService[] = "backup";  // in signatures and policies

const std::vector<ApiAction>& AllActions();

ApiResult CreateBackupPlan(const Call& call);
ApiResult CreateBackupSelection(const Call& call);
ApiResult CreateBackupVault(const Call& call);
ApiResult DeleteBackupPlan(const Call& call);
ApiResult DeleteBackupSelection(const Call& call);
ApiResult DeleteBackupVault(const Call& call);
ApiResult DeleteRecoveryPoint(const Call& call);
ApiResult DescribeBackupJob(const Call& call);
ApiResult DescribeBackupVault(const Call& call);
ApiResult DescribeProtectedResource(const Call& call);
ApiResult DescribeRecoveryPoint(const Call& call);
ApiResult DescribeRestoreJob(const Call& call);
ApiResult DownloadRecoveryPointFile(const Call& call);
ApiResult GetBackupPlan(const Call& call);
ApiResult GetBackupSchedule(const Call& call);
ApiResult GetBackupSelection(const Call& call);
ApiResult GetRecoveryPointRestoreMetadata(const Call& call);
ApiResult ListBackupJobs(const Call& call);
ApiResult ListBackupPlans(const Call& call);
ApiResult ListBackupSelections(const Call& call);
ApiResult ListBackupVaults(const Call& call);
ApiResult ListProtectedResources(const Call& call);
ApiResult ListRecoveryPointFiles(const Call& call);
ApiResult ListRecoveryPointsByBackupVault(const Call& call);
ApiResult ListRecoveryPointsByResource(const Call& call);
ApiResult ListRestoreJobs(const Call& call);
ApiResult ListTags(const Call& call);
ApiResult PutBackupSchedule(const Call& call);
ApiResult StartBackupJob(const Call& call);
ApiResult StartRestoreJob(const Call& call);
ApiResult StopBackupJob(const Call& call);
ApiResult TagResource(const Call& call);
ApiResult UntagResource(const Call& call);
ApiResult UpdateBackupPlan(const Call& call);
ApiResult UpdateRecoveryPointLifecycle(const Call& call);

}  // namespace openefs::control::backup
