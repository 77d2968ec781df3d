#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>
#include <catch2/catch.hpp>
#include <map>
#include <string>
#include <variant>

#include "absl/strings/match.h"
#include "control/api/backup/actions.h"
#include "control/backup/engine/stores.h"
#include "control/backup/service/record_keys.h"
#include "proto/efs_keys.h"
#include "tests/control/backup/service/world.h"

namespace openefs::control::backup_test {
namespace {

json::object PlanWith(const std::string& members = "") {
  return json::parse(R"({"BackupPlan": {"BackupPlanName": "plan", "Rules": [{"RuleName": "daily",
      "TargetBackupVaultName": "Default")" +
                     members + "}]}}")
      .as_object();
}

json::object SelectionOf(json::object plan, const std::string& members) {
  plan["BackupSelection"] =
      json::parse(R"({"SelectionName": "s", "IamRoleArn": "r", )" + members + "}");
  return plan;
}

}  // namespace

TEST_CASE_METHOD(World, "selections match by ARN and by tag", "[backup]") {
  const std::string team = R"([{"ConditionKey": "aws:ResourceTag/team", "ConditionValue": )";
  const std::string all = R"("Resources": ["*"], )";
  const std::string own = "[\"" + ArnOf(source) + "\"]";
  const std::map<std::string, size_t> selected = {
      {R"("Resources": )" + own, 1},
      {R"("Resources": ["arn:aws:elasticfilesystem:*:*:file-system/*"])", 3},
      {R"("Resources": ["arn:aws:ec2:*"])", 0},
      {R"("ListOfTags": [{"ConditionKey": "team", "ConditionValue": "red"}])", 1},
      {all + R"("NotResources": )" + own, 2},
      {all + R"("Conditions": {"StringEquals": )" + team + R"("r*"}]})", 0},
      {all + R"("Conditions": {"StringLike": )" + team + R"("r*"}]})", 1},
      {all + R"("Conditions": {"StringNotEquals": )" + team + R"("red"}]})", 2}};
  NewFileSystem({{"CreationToken", "second"}});
  NewFileSystem({{"CreationToken", "third"}});
  const json::object plan = Ok("CreateBackupPlan", PlanWith());
  for (const auto& [members, count] : selected) {
    INFO(members);
    const json::object selection = Ok("CreateBackupSelection", SelectionOf(plan, members));
    const size_t before = Count(backup_keys::kBackupJobs);
    Pass(kDay);
    json::object update = PlanWith();
    update["BackupPlanId"] = plan.at("BackupPlanId");
    Ok("UpdateBackupPlan", update);  // the run stays due
    RunJob(MakeScheduleBackupsJob());
    CHECK(Count(backup_keys::kBackupJobs) - before == count);
    CHECK(ErrorCode("DeleteBackupPlan", plan) == "InvalidRequestException");
    Ok("DeleteBackupSelection", selection);
  }
  Ok("DeleteBackupPlan", plan);
  CHECK(Count(backup_keys::kTokens) == 0);
}

TEST_CASE_METHOD(World, "the backup policy keeps daily backups for 35 days", "[backup]") {
  for (const char* status : {"ENABLED", "DISABLED"}) {
    const json::object request = {{"FileSystemId", source}, {"BackupPolicy", {{"Status", status}}}};
    Ok("PutBackupPolicy", request);
    CHECK(Ok("DescribeBackupPolicy", request).at("BackupPolicy").at("Status") == status);
    Pass(kDay);
    RunJob(MakeScheduleBackupsJob());
    RunBackups();
  }
  const json::array points =
      Ok("ListRecoveryPointsByBackupVault", {{"BackupVaultName", "aws/efs/automatic-backup-vault"}})
          .at("RecoveryPoints")
          .as_array();
  REQUIRE(points.size() == 1);
  CHECK(points[0].at("Lifecycle").at("DeleteAfterDays") == 35);
}

TEST_CASE_METHOD(World, "no account reaches another's backups", "[backup]") {
  json::object ours = Backup();
  const json::object plan = Ok("CreateBackupPlan", PlanWith());
  const json::object select = SelectionOf(plan, R"("Resources": ["*"])");
  for (const json::object& more :
       {StartRestore(ours, {}), select, Ok("CreateBackupSelection", select), PlanWith(),
        json::parse(R"({"Metadata": {}, "Tags": {}, "TagKeyList": []})").as_object()}) {
    for (const auto& member : more) ours.emplace(member.key(), member.value());
  }
  ours["EncodedPath"] = "/";
  Ok("PutBackupSchedule", {{"TimeOfDay", "02:30"}});
  caller.account = "210987654321";
  CHECK(Ok("GetBackupSchedule", {}).at("TimeOfDay") == "05:00");
  for (const ApiAction& action : backup::AllActions()) {
    const std::string name = action.name;
    if (name.ends_with("BackupSchedule")) continue;  // they name no resource
    if (name == "CreateBackupVault" || name == "CreateBackupPlan") continue;
    INFO(name);
    json::object members = ours;
    if (absl::StrContains(action.uri, "tag")) members["ResourceArn"] = ours.at("BackupVaultArn");
    const ApiResult result = action.run({services, caller, {}, {}, members});
    if (const auto* reply = std::get_if<ApiReply>(&result)) {
      CHECK(reply->body->as_object().begin()->value() == json::array());
    } else {
      CHECK(std::get<ApiError>(result).code == "ResourceNotFoundException");
    }
  }
}

TEST_CASE_METHOD(World, "repeated backup requests take effect once", "[backup]") {
  const json::object token = {{"IdempotencyToken", "once"}};
  CHECK(StartBackup(token).at("BackupJobId") == StartBackup(token).at("BackupJobId"));
  RunBackups();
  cluster.answer_lost = [&] { RunBackups(); };
  const json::object backup = StartBackup();
  CHECK(Count(backup_keys::kPoints) == 2);
  cluster.answer_lost = [&] { RunRestores(); };
  StartRestore(backup, {{"newFileSystem", "true"}});
  CHECK(Count(efs_keys::AllFileSystems()) == 2);
}

TEST_CASE_METHOD(World, "backup requests that cannot be honoured name the cause", "[backup]") {
  const std::map<std::string, std::string> rules = {
      {R"(, "CopyActions": [{}])", "CopyActions"},
      {R"(, "EnableContinuousBackup": true)", "Continuous"},
      {R"(, "Lifecycle": {"DeleteAfterDays": 0})", "DeleteAfterDays"},
      {R"(, "ScheduleExpression": "daily")", "cron"},
      {R"(, "TargetBackupVaultName": "other")", "'other' does not exist"},
      {R"(, "RecoveryPointTags": {"aws:x": ""})", "tag key"}};
  for (const auto& [members, cause] : rules) {
    CHECK_THAT(Error("CreateBackupPlan", PlanWith(members)).message, Catch::Contains(cause));
  }
  json::object request = Backup();
  for (const char* key : {"ItemsToRestore", "Encrypted", "PerformanceMode", "KmsKeyId", "colour"}) {
    request["Metadata"] = json::object{{"newFileSystem", "true"}, {key, "wrong"}};
    services.root_key = &root;
    CHECK_THAT(Error("StartRestoreJob", request).message, Catch::Contains(key));
  }
  CHECK_THAT(Error("DeleteBackupVault", request).message, Catch::Contains("has recovery points"));
  CHECK_THAT(Error("StopBackupJob", request).message, Catch::Contains("ended"));
  CHECK_THAT(Error("ListBackupJobs", {{"NextToken", "zzz"}}).message,
             Catch::Contains("earlier response"));
  for (int i = 0; i < 32; ++i) StartBackup();
  CHECK(ErrorCode("StartBackupJob", request) == "LimitExceededException");
  REQUIRE(records.Change(metadata::RecordChange().Remove(kCurrentBackupStore)).value());
  CHECK_THAT(Error("StartBackupJob", request).message, Catch::Contains("set-store"));
  CHECK_THAT(Error("CreateBackupPlan", PlanWith()).message, Catch::Contains("set-store"));
}

}  // namespace openefs::control::backup_test
