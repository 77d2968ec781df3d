#include "control/api/backup/describe.h"

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "common/text.h"
#include "common/volume_tags.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/job_records.h"
#include "control/backup/service/recovery_points.h"

namespace openefs::control::backup {
namespace {

namespace json = boost::json;

void AddText(json::object& to, const char* name, const std::string& text) {
  if (!text.empty()) to[name] = text;
}

void AddTime(json::object& to, const char* name, uint64_t unix_ms) {
  if (unix_ms != 0) to[name] = Seconds(unix_ms);
}

void AddCreator(const Call& call, const pb::BackupCreator& creator, json::object& to) {
  if (creator.plan().empty()) return;
  to["CreatedBy"] = {{"BackupPlanId", creator.plan()},
                     {"BackupPlanArn", Arn(call, kPlanType, creator.plan())},
                     {"BackupPlanVersion", creator.plan_version()},
                     {"BackupRuleId", creator.rule()}};
}

// Beyond AWS.
void AddLostFiles(const pb::LostFiles& lost, json::object& to) {
  if (lost.count() == 0) return;
  to["LostFileCount"] = lost.count();
  json::array& paths = to["LostFiles"].emplace_array();
  for (const std::string& path : lost.paths()) paths.emplace_back(ToValidUtf8(path));
}

std::string StatusMessageOf(const pb::RecoveryPoint& point) {
  if (!point.damage().empty()) return "Verification found damage: " + point.damage();
  if (point.lost_files().count() > 0) return LostFilesMessage(point.lost_files());
  return point.retained() ? "Kept past its date until a newer backup succeeds." : "";
}

// Of the source of its newest point. 0: there is none.
uint64_t LastGoodBackupMs(const Call& call, const pb::RecoveryPoint& newest) {
  constexpr uint32_t kMostPointsRead = 1'000;
  if (QualityOf(newest) == PointQuality::kGood) return newest.created_ms();
  const std::string index = KeyOf(call, backup_keys::kPointsByFileSystem, newest.source().id(), "");
  std::vector<std::string> keys;
  for (const metadata::Record& entry : call.records.List(index, "", kMostPointsRead).records)
    keys.push_back(entry.value);
  for (const metadata::Record& record : call.records.Look(keys)) {
    const auto point = call.records.Parse<pb::RecoveryPoint>(record);
    if (point && QualityOf(*point) == PointQuality::kGood) return point->created_ms();
  }
  return 0;
}

// At the job's average rate so far. 0: not known.
uint64_t MsLeft(const Call& call, const pb::BackupJob& job) {
  constexpr double kMinFraction = 1e-5;
  const double done = BackupJobFractionDone(job);
  const uint64_t now_ms = NowMs(call);
  if (HasBackupJobEnded(job) || done < kMinFraction || now_ms <= job.started_ms()) return 0;
  return static_cast<uint64_t>(static_cast<double>(now_ms - job.started_ms()) * (1 - done) / done);
}

json::object DescribeBackup(const Call& call, const pb::BackupJob& job) {
  const pb::BackupJob::Backup& backup = job.backup();
  const pb::BackupOptions& options = backup.options();
  json::object item = {
      {"BackupJobId", job.id()},
      {"BackupVaultName", options.vault()},
      {"BackupVaultArn", Arn(call, kVaultType, options.vault())},
      {"RecoveryPointArn", Arn(call, kPointType, PointOfBackupJob(job))},
      {"ResourceArn", SourceArn(call, job.file_system())},
      {"State",
       job.state() == pb::BackupJob::PENDING ? "CREATED" : pb::BackupJob::State_Name(job.state())},
      {"StartBy", Seconds(job.created_ms() + options.start_window_minutes() * kBackupMinuteMs)},
      {"BytesTransferred", backup.checkpoint().progress().bytes()},
      {"BackupSizeInBytes", backup.checkpoint().root().data_bytes()},
      {"Incremental", backup.checkpoint().incremental()}};  // beyond AWS
  AddLostFiles(backup.checkpoint().lost_files(), item);
  AddCreator(call, backup.creator(), item);
  if (const uint64_t left_ms = MsLeft(call, job))
    AddTime(item, "ExpectedCompletionDate", NowMs(call) + left_ms);
  return item;
}

json::object DescribeRestore(const Call& call, const pb::BackupJob& job) {
  const pb::BackupJob::Restore& restore = job.restore();
  const pb::RecoveryPoint& point = restore.point();
  json::object item = {{"RestoreJobId", job.id()},
                       {"BackupVaultArn", Arn(call, kVaultType, point.vault())},
                       {"RecoveryPointArn", Arn(call, kPointType, point.id())},
                       {"RecoveryPointCreationDate", Seconds(point.created_ms())},
                       {"SourceResourceArn", SourceArn(call, point.source().id())},
                       {"Status", pb::BackupJob::State_Name(job.state())},
                       {"BackupSizeInBytes", point.bytes()},
                       // Beyond AWS.
                       {"BytesTransferred", restore.checkpoint().progress().bytes()},
                       {"ResourceArn", SourceArn(call, job.file_system())},
                       {"Directory", "/" + restore.directory()}};
  if (job.state() == pb::BackupJob::PARTIAL) {
    item["Status"] = "FAILED";  // AWS has no partial restores, so its clients would wait for ever
    item["Partial"] = true;
  }
  AddLostFiles(restore.checkpoint().lost_files(), item);
  if (HasBackupJobFinished(job)) item["CreatedResourceArn"] = SourceArn(call, job.file_system());
  if (const uint64_t left_ms = MsLeft(call, job))
    item["ExpectedCompletionTimeMinutes"] = left_ms / kBackupMinuteMs + 1;
  return item;
}

std::string StatusMessageOf(const pb::BackupJob& job) {
  if (!job.has_restore() || job.state() != pb::BackupJob::FAILED || job.restore().found_filled())
    return job.message();
  const absl::string_view cause = absl::StripSuffix(job.message(), ".");
  if (job.restore().new_file_system()) return absl::StrCat(cause, ". Nothing was restored.");
  return absl::StrCat(cause, ". Whatever is in /", job.restore().directory(), " is incomplete.");
}

}  // namespace

json::object DescribeTags(const TagMap& tags) {
  json::object all;
  for (const auto& [key, value] : tags) all[key] = value;
  return all;
}

json::object DescribeLifecycle(const pb::BackupLifecycle& lifecycle) {
  json::object item;
  if (lifecycle.has_delete_after_days()) item["DeleteAfterDays"] = lifecycle.delete_after_days();
  if (lifecycle.has_cold_after_days())
    item["MoveToColdStorageAfterDays"] = lifecycle.cold_after_days();
  if (lifecycle.has_archive()) item["OptInToArchiveForSupportedResources"] = lifecycle.archive();
  return item;
}

json::object Describe(const Call& call, const pb::BackupVault& vault) {
  json::object item = {{"BackupVaultName", vault.name()},
                       {"BackupVaultArn", Arn(call, kVaultType, vault.name())},
                       {"VaultType", "BACKUP_VAULT"},
                       {"CreationDate", Seconds(vault.created_ms())},
                       {"NumberOfRecoveryPoints", vault.points()},
                       {"Locked", false}};
  AddText(item, "EncryptionKeyArn", vault.key_arn());
  AddText(item, "CreatorRequestId", vault.request_id());
  return item;
}

json::object Describe(const Call& call, const pb::BackupPlan& plan) {
  json::object item = {{"BackupPlanId", plan.id()},
                       {"BackupPlanArn", Arn(call, kPlanType, plan.id())},
                       {"BackupPlanName", plan.name()},
                       {"VersionId", plan.version()},
                       {"CreationDate", Seconds(plan.created_ms())}};
  AddText(item, "CreatorRequestId", plan.request_id());
  AddTime(item, "LastExecutionDate", plan.last_run_ms());
  return item;
}

json::object Describe(const Call&, const pb::BackupSelection& selection) {
  json::object item = {{"SelectionId", selection.id()},
                       {"SelectionName", selection.name()},
                       {"BackupPlanId", selection.plan()},
                       {"IamRoleArn", selection.role()},
                       {"CreationDate", Seconds(selection.created_ms())}};
  AddText(item, "CreatorRequestId", selection.request_id());
  return item;
}

json::object Describe(const Call& call, const pb::RecoveryPoint& point) {
  json::object item = {
      {"RecoveryPointArn", Arn(call, kPointType, point.id())},
      {"BackupVaultName", point.vault()},
      {"BackupVaultArn", Arn(call, kVaultType, point.vault())},
      {"ResourceArn", SourceArn(call, point.source().id())},
      {"ResourceType", "EFS"},
      {"Status", QualityOf(point) == PointQuality::kGood ? "COMPLETED" : "PARTIAL"},
      {"CreationDate", Seconds(point.created_ms())},
      {"CompletionDate", Seconds(point.completed_ms())},
      {"BackupSizeInBytes", point.bytes()},
      {"BackupSizeBytes", point.bytes()},  // its name in listings by resource
      {"Lifecycle", DescribeLifecycle(point.lifecycle())},
      {"IsEncrypted", true},
      {"StorageClass", "WARM"}};
  AddTime(item["CalculatedLifecycle"].emplace_object(), "DeleteAt", RecoveryPointExpiryMs(point));
  AddTime(item, "LastRestoreTime", point.last_restore_ms());
  AddText(item, "ResourceName", point.source_name());
  AddText(item, "IamRoleArn", point.role());
  AddCreator(call, point.creator(), item);
  AddText(item, "StatusMessage", StatusMessageOf(point));
  // Beyond AWS.
  AddLostFiles(point.lost_files(), item);
  AddText(item, "Claim", VolumeClaimOf(point.source()));
  AddTime(item, "LastVerifiedDate", point.verified_ms());
  if (!point.damage().empty()) item["Damaged"] = true;
  if (point.retained()) item["Retained"] = true;
  return item;
}

json::object Describe(const Call& call, const pb::BackupJob& job) {
  json::object item = job.has_backup() ? DescribeBackup(call, job) : DescribeRestore(call, job);
  item["AccountId"] = job.account();
  item["ResourceType"] = "EFS";
  item["PercentDone"] = absl::StrFormat("%.1f", 100 * BackupJobFractionDone(job));
  item["CreationDate"] = Seconds(job.created_ms());
  AddTime(item, "CompletionDate", job.ended_ms());
  AddText(item, "IamRoleArn", job.role());
  AddText(item, "StatusMessage", StatusMessageOf(job));
  if (const uint64_t left_ms = MsLeft(call, job))
    item["SecondsLeft"] = Seconds(left_ms) + 1;  // beyond AWS
  return item;
}

json::object DescribeSource(const Call& call, const pb::RecoveryPoint& point) {
  json::object item = {{"ResourceArn", SourceArn(call, point.source().id())},
                       {"ResourceType", "EFS"},
                       {"LastBackupTime", Seconds(point.created_ms())},
                       {"LastBackupVaultArn", Arn(call, kVaultType, point.vault())},
                       {"LastRecoveryPointArn", Arn(call, kPointType, point.id())}};
  AddText(item, "ResourceName", point.source_name());
  AddTime(item, "LastGoodBackupTime", LastGoodBackupMs(call, point));  // beyond AWS
  return item;
}

}  // namespace openefs::control::backup
