#include "control/api/backup/actions.h"

#include <string>
#include <variant>
#include <vector>

#include "control/api/backup/model.h"
#include "control/backup/service/job_records.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/metadata_error.h"

namespace openefs::control::backup {
namespace {

struct Action {
  const char* name;
  const char* method;
  const char* uri;
  const char* members;
  efs::Meaning meaning;
};

constexpr Action kActions[] = {
    {"CreateBackupPlan", "PUT", "/backup/plans", "BackupPlan! BackupPlanTags CreatorRequestId",
     CreateBackupPlan},
    {"CreateBackupSelection", "PUT", "/backup/plans/{BackupPlanId}/selections",
     "BackupPlanId! BackupSelection! CreatorRequestId", CreateBackupSelection},
    {"CreateBackupVault", "PUT", "/backup-vaults/{BackupVaultName}",
     "BackupVaultName! BackupVaultTags EncryptionKeyArn CreatorRequestId", CreateBackupVault},
    {"DeleteBackupPlan", "DELETE", "/backup/plans/{BackupPlanId}", "BackupPlanId!",
     DeleteBackupPlan},
    {"DeleteBackupSelection", "DELETE", "/backup/plans/{BackupPlanId}/selections/{SelectionId}",
     "BackupPlanId! SelectionId!", DeleteBackupSelection},
    {"DeleteBackupVault", "DELETE", "/backup-vaults/{BackupVaultName}", "BackupVaultName!",
     DeleteBackupVault},
    {"DeleteRecoveryPoint", "DELETE",
     "/backup-vaults/{BackupVaultName}/recovery-points/{RecoveryPointArn}",
     "BackupVaultName RecoveryPointArn!", DeleteRecoveryPoint},
    {"DescribeBackupJob", "GET", "/backup-jobs/{BackupJobId}", "BackupJobId!", DescribeBackupJob},
    {"DescribeBackupVault", "GET", "/backup-vaults/{BackupVaultName}", "BackupVaultName!",
     DescribeBackupVault},
    {"DescribeProtectedResource", "GET", "/resources/{ResourceArn}", "ResourceArn!",
     DescribeProtectedResource},
    {"DescribeRecoveryPoint", "GET",
     "/backup-vaults/{BackupVaultName}/recovery-points/{RecoveryPointArn}",
     "BackupVaultName! RecoveryPointArn!", DescribeRecoveryPoint},
    {"DescribeRestoreJob", "GET", "/restore-jobs/{RestoreJobId}", "RestoreJobId!",
     DescribeRestoreJob},
    {"DownloadRecoveryPointFile", "POST", "/openefs/2026-12-01/recovery-point-file",
     "RecoveryPointArn! EncodedPath! Offset Length", DownloadRecoveryPointFile},
    {"GetBackupPlan", "GET", "/backup/plans/{BackupPlanId}", "BackupPlanId! VersionId",
     GetBackupPlan},
    {"GetBackupSchedule", "GET", "/openefs/2026-12-01/backup-schedule", "", GetBackupSchedule},
    {"GetBackupSelection", "GET", "/backup/plans/{BackupPlanId}/selections/{SelectionId}",
     "BackupPlanId! SelectionId!", GetBackupSelection},
    {"GetRecoveryPointRestoreMetadata", "GET",
     "/backup-vaults/{BackupVaultName}/recovery-points/{RecoveryPointArn}/restore-metadata",
     "BackupVaultName! RecoveryPointArn!", GetRecoveryPointRestoreMetadata},
    {"ListBackupJobs", "GET", "/backup-jobs",
     "NextToken MaxResults AccountId ResourceType CreatedBefore CreatedAfter CompleteBefore "
     "CompleteAfter State ResourceArn BackupVaultName",
     ListBackupJobs},
    {"ListBackupPlans", "GET", "/backup/plans", "NextToken MaxResults", ListBackupPlans},
    {"ListBackupSelections", "GET", "/backup/plans/{BackupPlanId}/selections",
     "BackupPlanId! NextToken MaxResults", ListBackupSelections},
    {"ListBackupVaults", "GET", "/backup-vaults", "NextToken MaxResults VaultType Shared",
     ListBackupVaults},
    {"ListProtectedResources", "GET", "/resources", "NextToken MaxResults", ListProtectedResources},
    {"ListRecoveryPointFiles", "POST", "/openefs/2026-12-01/recovery-point-files",
     "RecoveryPointArn! EncodedPath! Pattern IgnoreCase Marker MaxResults", ListRecoveryPointFiles},
    {"ListRecoveryPointsByBackupVault", "GET", "/backup-vaults/{BackupVaultName}/recovery-points",
     "BackupVaultName! NextToken MaxResults ResourceArn ResourceType BackupPlanId CreatedBefore "
     "CreatedAfter",
     ListRecoveryPointsByBackupVault},
    {"ListRecoveryPointsByResource", "GET", "/resources/{ResourceArn}/recovery-points",
     "ResourceArn! NextToken MaxResults", ListRecoveryPointsByResource},
    {"ListRestoreJobs", "GET", "/restore-jobs",
     "NextToken MaxResults AccountId ResourceType CreatedBefore CreatedAfter CompleteBefore "
     "CompleteAfter Status",
     ListRestoreJobs},
    {"ListTags", "GET", "/tags/{ResourceArn}", "ResourceArn!", ListTags},
    {"PutBackupSchedule", "PUT", "/openefs/2026-12-01/backup-schedule",
     "TimeOfDay TimeZone KeepDaily KeepWeekly KeepMonthly", PutBackupSchedule},
    {"StartBackupJob", "PUT", "/backup-jobs",
     "BackupVaultName! ResourceArn! IamRoleArn IdempotencyToken StartWindowMinutes "
     "CompleteWindowMinutes Lifecycle RecoveryPointTags BackupOptions",
     StartBackupJob},
    {"StartRestoreJob", "PUT", "/restore-jobs",
     "RecoveryPointArn! Metadata! IamRoleArn IdempotencyToken ResourceType "
     "CopySourceTagsToRestoredResource",
     StartRestoreJob},
    {"StopBackupJob", "POST", "/backup-jobs/{BackupJobId}", "BackupJobId!", StopBackupJob},
    {"TagResource", "POST", "/tags/{ResourceArn}", "ResourceArn! Tags!", TagResource},
    {"UntagResource", "POST", "/untag/{ResourceArn}", "ResourceArn! TagKeyList!", UntagResource},
    {"UpdateBackupPlan", "POST", "/backup/plans/{BackupPlanId}", "BackupPlanId! BackupPlan!",
     UpdateBackupPlan},
    {"UpdateRecoveryPointLifecycle", "POST",
     "/backup-vaults/{BackupVaultName}/recovery-points/{RecoveryPointArn}",
     "BackupVaultName! RecoveryPointArn! Lifecycle", UpdateRecoveryPointLifecycle},
};

ApiResult ValidateAndRun(const ApiRequest& request, const Action& action) {
  const auto members = BackupModel().Read(request, action.members);
  if (const auto* error = std::get_if<ApiError>(&members)) return *error;
  const efs::Input input(&std::get<boost::json::object>(members));
  // Jobs judge windows and schedules by the cluster's time, which may differ from this host's.
  const auto now_ms = ClusterTimeMs(request.services.metadata);
  if (!now_ms.ok()) return ErrorOf(now_ms.status());
  const std::string fresh_id = MakeBackupJobId(*now_ms, request.services.random.Bytes(16));
  return efs::RunAction(request, input, fresh_id, action.meaning, *now_ms);
}

template <size_t kIndex>
ApiResult Run(const ApiRequest& request) {
  return ValidateAndRun(request, kActions[kIndex]);
}

template <size_t... kIndex>
std::vector<ApiAction> ListActions(std::index_sequence<kIndex...>) {
  return {{kActions[kIndex].name, kActions[kIndex].method, kActions[kIndex].uri, Run<kIndex>,
           kActions[kIndex].members, kService}...};
}

}  // namespace

const std::vector<ApiAction>& AllActions() {
  static const auto* actions =
      new std::vector<ApiAction>(ListActions(std::make_index_sequence<std::size(kActions)>()));
  return *actions;
}

}  // namespace openefs::control::backup
