#include "control/api/backup/access_checks.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "common/return_if_error.h"
#include "control/api/backup/model.h"
#include "control/api/backup/parse.h"
#include "control/api/backup/resources.h"
#include "control/api/backup/restore_metadata.h"
#include "control/api/backup/tags.h"
#include "control/api/efs/access_checks.h"
#include "control/api/efs/resources.h"
#include "control/backup/service/plans.h"
#include "control/core/records/typed_records.h"
#include "control/web/http/json_text.h"
#include "proto/efs_keys.h"

namespace openefs::control::backup {
namespace {

constexpr char kMayBackUp[] = "elasticfilesystem:Backup";
constexpr char kMayRestore[] = "elasticfilesystem:Restore";

// `members` are not validated yet.
std::string MainResourceOf(const Call& call, const std::string& action,
                           const boost::json::object& members) {
  if (action == "ListBackupJobs") return "*";  // its vault is only a filter
  if (action == "CreateBackupPlan") return Arn(call, kPlanType, "*");
  if (action.ends_with("BackupSchedule")) return Arn(call, kPlanType, kAutomaticBackupPlan);
  if (action == "ListTags" || action == "TagResource" || action == "UntagResource")
    return TextIn(members, "ResourceArn");
  if (members.contains("RecoveryPointArn")) return TextIn(members, "RecoveryPointArn");
  if (members.contains("BackupVaultName"))
    return Arn(call, kVaultType, TextIn(members, "BackupVaultName"));
  if (members.contains("BackupPlanId"))
    return Arn(call, kPlanType, TextIn(members, "BackupPlanId"));
  return "*";
}

AccessCheck CheckOnResource(const Call& call, const std::string& action, const std::string& arn) {
  if (!MayNameResource(arn)) return {action};
  AccessCheck check{action, arn};
  for (const auto& [key, value] : FindTagsOf(call, arn).value_or(TagMap())) {
    check.context.emplace(policy::kResourceTagPrefix + absl::AsciiStrToLower(key), value);
  }
  return check;
}

AccessCheck CheckOnFileSystem(const Call& call, const char* action,
                              const pb::EfsFileSystem& file_system) {
  AccessCheck check{action, SourceArn(call, file_system.id()), {}, file_system.policy()};
  policy::AddResourceTags(file_system.tags(), &check.context);
  return check;
}

AccessCheck CheckOnFileSystem(const Call& call, const char* action, const std::string& id) {
  const auto file_system = efs::FindFileSystem(call, id);
  return file_system ? CheckOnFileSystem(call, action, *file_system)
                     : AccessCheck{action, SourceArn(call, id)};
}

void AddImplied(AccessCheck check, AccessChecks& checks) {
  check.implied = true;
  checks.push_back(std::move(check));
}

void AddRequestTags(const efs::Input& input, AccessChecks& checks) {
  AccessCheck& main = checks.front();
  for (const std::string& key : input.Texts("TagKeyList"))
    main.context.emplace(policy::kTagKeysKey, key);
  for (const char* member : {"Tags", "BackupVaultTags", "BackupPlanTags", "RecoveryPointTags"}) {
    if (input.Map(member).empty()) continue;
    for (const auto& [key, value] : input.Map(member))
      policy::AddRequestTag(key, value, &main.context);
    return AddImplied({"backup:TagResource", main.resource, main.context}, checks);
  }
}

// A selection by wildcard or tag can also match file systems that do not exist yet.
absl::Status AddSelectionChecks(const Call& call, AccessChecks& checks) {
  const pb::BackupSelection selection = ReadSelection(call.input.Part("BackupSelection"));
  const auto has_wildcard = [](const std::string& arn) {
    return arn.find_first_of("*?") != std::string::npos;
  };
  if (selection.resources().empty() || !selection.any_of().empty() ||
      std::ranges::any_of(selection.resources(), has_wildcard)) {
    checks.push_back({kMayBackUp, SourceArn(call, "*")});
  }
  return ForEachParsedRecord<pb::EfsFileSystem>(
      call.services.records, efs_keys::FileSystems(call.caller.account),
      [&](const pb::EfsFileSystem& file_system) {
        if (SelectsFileSystem(selection, call.services.network.region, file_system) ||
            std::ranges::count(selection.resources(), SourceArn(call, file_system.id())) > 0) {
          checks.push_back(CheckOnFileSystem(call, kMayBackUp, file_system));
        }
        return absl::OkStatus();
      });
}

absl::Status AddRestoreChecks(const Call& call, const pb::RecoveryPoint& point,
                              AccessChecks& checks) {
  const RestoreMetadata where(call.input);
  if (!where.IsNewFileSystem()) {
    checks.push_back(CheckOnFileSystem(call, kMayRestore, where.FileSystemFor(call, point)));
    return absl::OkStatus();
  }
  checks.push_back({kMayRestore, SourceArn(call, "*")});
  const auto create = std::ranges::find_if(EfsActions(), [](const ApiAction& action) {
    return std::string_view(action.name) == "CreateFileSystem";
  });
  const auto creation = efs::AccessChecksOf(
      {call.services, call.caller, {}, {}, where.CreationRequestFor(call, point)}, *create);
  if (creation.ok()) checks.insert(checks.end(), creation->begin(), creation->end());
  return creation.status();
}

// File names are data, so a policy with backup:List* alone must not reveal them. The caller must
// be allowed to restore the point into its source.
void AddBrowsingChecks(const Call& call, const pb::RecoveryPoint& point, AccessChecks& checks) {
  constexpr char kStartRestore[] = "backup:StartRestoreJob";
  checks.push_back(CheckOnResource(call, kStartRestore, call.input.Text("RecoveryPointArn")));
  AddImplied(CheckOnResource(call, kStartRestore, Arn(call, kVaultType, point.vault())), checks);
  checks.push_back(CheckOnFileSystem(call, kMayRestore, point.source().id()));
}

// Whoever downloads reads every user's files, as root on a client does. The source's policy is
// about mounts, and may squash or admit everybody there, so it has no say in these two.
void AddDownloadChecks(const Call& call, const pb::RecoveryPoint& point, AccessChecks& checks) {
  AddBrowsingChecks(call, point, checks);
  for (const char* right :
       {"elasticfilesystem:ClientMount", "elasticfilesystem:ClientRootAccess"}) {
    checks.push_back(CheckOnFileSystem(call, right, point.source().id()));
    checks.back().resource_policy.clear();
  }
}

absl::Status AddRelatedChecks(const Call& call, const std::string& action, AccessChecks& checks) {
  AddRequestTags(call.input, checks);
  if (action == "CreateBackupSelection") return AddSelectionChecks(call, checks);
  if (action == "StartBackupJob") {
    checks.push_back(
        CheckOnFileSystem(call, kMayBackUp, efs::IdOf(call, call.input.Text("ResourceArn"))));
  }
  if (action == "PutBackupSchedule") {
    const std::string plan = Arn(call, kPlanType, kAutomaticBackupPlan);
    AddImplied(CheckOnResource(call, "backup:UpdateBackupPlan", plan), checks);
  }
  if (!call.input.Has("RecoveryPointArn")) return absl::OkStatus();
  const auto point = FindPoint(call).value_or(pb::RecoveryPoint());
  // There are no vault policies, so a Deny on the vault is how its recovery points are protected.
  AddImplied(CheckOnResource(call, "backup:" + action, Arn(call, kVaultType, point.vault())),
             checks);
  if (action == "ListRecoveryPointFiles") AddBrowsingChecks(call, point, checks);
  if (action == "DownloadRecoveryPointFile") AddDownloadChecks(call, point, checks);
  return action == "StartRestoreJob" ? AddRestoreChecks(call, point, checks) : absl::OkStatus();
}

}  // namespace

absl::StatusOr<AccessChecks> AccessChecksOf(const ApiRequest& request, const ApiAction& action) {
  const auto read = BackupModel().Read(request, action.members);
  const auto* valid = std::get_if<boost::json::object>(&read);
  const boost::json::object none;
  const efs::Input input(valid == nullptr ? &none : valid);
  Draft records(request.services.records, /*again=*/false);
  const std::string no_id;
  const Call call{request.services, request.caller, input, records, no_id};

  const std::string name = action.name;
  const std::string arn = MainResourceOf(call, name, BackupModel().Find(request, action.members));
  AccessChecks checks;
  checks.push_back(CheckOnResource(call, "backup:" + name, arn));
  // An invalid request does nothing, so it needs no more.
  if (valid != nullptr) OPENEFS_RETURN_IF_ERROR(AddRelatedChecks(call, name, checks));
  OPENEFS_RETURN_IF_ERROR(records.status());
  return checks;
}

}  // namespace openefs::control::backup
