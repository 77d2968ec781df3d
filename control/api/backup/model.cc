#include "control/api/backup/model.h"

#include <cstdint>

#include "control/api/backup/errors.h"

namespace openefs::control::backup {
namespace {

constexpr int64_t kMaxDays = 36'500;
constexpr int64_t kMaxMinutes = kMaxDays * 24 * 60;

// These become parts of record keys.
constexpr Shape Ascii(const char* name, int64_t max) {
  return Text(name, 1, max, "[ -~]+", "ASCII");
}
constexpr Shape VaultName(const char* name) {
  return Text(name, 2, 50, "[-_a-zA-Z0-9]+|aws/efs/automatic-backup-vault",
              "made of letters, digits, - and _");
}
constexpr Shape Timestamp(const char* name) { return {name, Kind::kTime, 0, int64_t{1} << 38}; }

// A filter has the name of its query parameter: CreatedAfter for ByCreatedAfter.
constexpr Shape kShapes[] = {
    Text("AccountId", 1, 12),
    List("AdvancedBackupSettings", "Unsupported", 0, kAny),
    Ascii("BackupJobId", 64),
    Map("BackupOptions", "MetadataValue", 0, 50),
    Structure("BackupPlan", "BackupPlanName! Rules! AdvancedBackupSettings ScanSettings"),
    Ascii("BackupPlanId", 64),
    Text("BackupPlanName", 1, 128),
    Map("BackupPlanTags", "TagValue", 0, 200),
    Structure("BackupSelection",
              "SelectionName! IamRoleArn! Resources NotResources ListOfTags Conditions"),
    VaultName("BackupVaultName"),
    Map("BackupVaultTags", "TagValue", 0, 200),
    Timestamp("CompleteAfter"),
    Timestamp("CompleteBefore"),
    Whole("CompleteWindowMinutes", 1, kMaxMinutes),
    Whole("CompletionWindowMinutes", 1, kMaxMinutes),
    Structure("Condition", "ConditionType ConditionKey! ConditionValue!"),
    Text("ConditionKey", 1, 256),
    Text("ConditionType", 1, 64, "STRINGEQUALS|StringEquals", "STRINGEQUALS"),
    Text("ConditionValue", 0, 256),
    Structure("Conditions", "StringEquals StringNotEquals StringLike StringNotLike"),
    List("CopyActions", "Unsupported", 0, kAny),
    Flag("CopySourceTagsToRestoredResource"),
    Timestamp("CreatedAfter"),
    Timestamp("CreatedBefore"),
    Ascii("CreatorRequestId", 128),
    Whole("DeleteAfterDays", -1, kMaxDays),
    Flag("EnableContinuousBackup"),
    Text("EncodedPath", 1, 65'536),
    Ascii("EncryptionKeyArn", 256),
    Text("IamRoleArn", 0, 2'048),
    Ascii("IdempotencyToken", 256),
    Flag("IgnoreCase"),
    List("IndexActions", "Unsupported", 0, kAny),
    Whole("KeepDaily", 1, kMaxDays),
    Whole("KeepMonthly", 0, kMaxDays / 31),
    Whole("KeepWeekly", 0, kMaxDays / 7),
    Whole("Length", 1, 8 << 20),
    Structure("Lifecycle",
              "DeleteAfterDays MoveToColdStorageAfterDays OptInToArchiveForSupportedResources"),
    List("ListOfTags", "Condition", 0, 30),
    Text("Marker", 1, 65'536),
    Whole("MaxResults", 1, 1'000),
    Map("Metadata", "MetadataValue", 0, 50),
    {"MetadataValue", Kind::kFreeText, 0, 4'096},
    Whole("MoveToColdStorageAfterDays", -1, kMaxDays),
    Text("NextToken", 1, 128, "after-[-_/a-zA-Z0-9]+", "a value from an earlier response"),
    List("NotResources", "Resource", 0, 500),
    Whole("Offset", 0, int64_t{1} << 53),
    Flag("OptInToArchiveForSupportedResources"),
    Text("Pattern", 1, 512),
    Ascii("RecoveryPointArn", 256),
    Map("RecoveryPointTags", "TagValue", 0, 200),
    Text("Resource", 1, 256, R"(\*|arn:.+)", "an ARN or *"),
    Ascii("ResourceArn", 256),
    Text("ResourceType", 1, 50),
    List("Resources", "Resource", 0, 500),
    Ascii("RestoreJobId", 64),
    Structure(
        "Rule",
        "RuleName! TargetBackupVaultName! ScheduleExpression ScheduleExpressionTimezone "
        "StartWindowMinutes CompletionWindowMinutes Lifecycle RecoveryPointTags CopyActions "
        "IndexActions ScanActions EnableContinuousBackup TargetLogicallyAirGappedBackupVaultArn"),
    Text("RuleName", 1, 50),
    List("Rules", "Rule", 1, 50),
    List("ScanActions", "Unsupported", 0, kAny),
    List("ScanSettings", "Unsupported", 0, kAny),
    Text("ScheduleExpression", 0, 256),
    Text("ScheduleExpressionTimezone", 1, 64),
    Ascii("SelectionId", 64),
    Text("SelectionName", 1, 50),
    Flag("Shared"),
    Whole("StartWindowMinutes", 60, kMaxMinutes),
    Choice("State", "CREATED|PENDING|RUNNING|ABORTING|ABORTED|COMPLETED|FAILED|EXPIRED|PARTIAL"),
    Choice("Status", "PENDING|RUNNING|COMPLETED|ABORTED|FAILED"),
    List("StringEquals", "Condition", 0, 30),
    List("StringLike", "Condition", 0, 30),
    List("StringNotEquals", "Condition", 0, 30),
    List("StringNotLike", "Condition", 0, 30),
    Text("TagKey", 1, 128),
    List("TagKeyList", "TagKey", 0, 200),
    Text("TagValue", 0, 256),
    Map("Tags", "TagValue", 0, 200),
    VaultName("TargetBackupVaultName"),
    Text("TargetLogicallyAirGappedBackupVaultArn", 0, 256),
    Text("TimeOfDay", 1, 64),
    Text("TimeZone", 1, 64),
    Structure("Unsupported", ""),
    Text("VaultType", 1, 64),
    Text("VersionId", 1, 1'024),
};

}  // namespace

const Model& BackupModel() {
  static const auto* model =
      new Model(kShapes, kInvalidParameter, "MissingParameterValueException");
  return *model;
}

}  // namespace openefs::control::backup
