#include "control/api/backup/resources.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/policy/arn.h"
#include "control/api/backup/errors.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/recovery_points.h"

namespace openefs::control::backup {

std::string Arn(const Call& call, const char* type, const std::string& name) {
  return absl::StrCat("arn:aws:backup:", call.services.network.region, ":", call.caller.account,
                      ":", type, ":", name);
}

std::string NameIn(const Call& call, const char* type, const std::string& arn) {
  const std::string prefix = Arn(call, type, "");
  return arn.starts_with(prefix) ? arn.substr(prefix.size()) : "";
}

std::string SourceArn(const Call& call, const std::string& file_system) {
  return policy::FileSystemArn(call.services.network.region, call.caller.account, file_system);
}

std::string TokenKey(const Call& call, const std::string& scope, const char* member) {
  return KeyOf(call, backup_keys::kTokens, scope,
               call.input.Has(member) ? call.input.Text(member) : call.fresh_id);
}

uint64_t NowMs(const Call& call) { return call.cluster_time_ms; }

std::optional<ApiError> RequireVault(const Call& call, const std::string& name) {
  const std::string& account = call.caller.account;
  if (FindBackupVault(call.records, account, name)) return std::nullopt;
  if (name != "Default") return NotFound("Backup vault", name);
  StoreBackupVault(call.records, FindOrMakeBackupVault(call.records, account, name, NowMs(call)));
  return std::nullopt;
}

std::optional<pb::BackupPlan> FindPlan(const Call& call) {
  return call.records.Find<pb::BackupPlan>(
      KeyOf(call, backup_keys::kPlans, call.input.Text("BackupPlanId")));
}

void StorePlan(const Call& call, const pb::BackupPlan& plan) {
  call.records.Put(KeyOf(call, backup_keys::kPlans, plan.id()), plan);
}

std::optional<pb::RecoveryPoint> FindPoint(const Call& call) {
  auto point = FindRecoveryPoint(call.records, call.caller.account,
                                 NameIn(call, kPointType, call.input.Text("RecoveryPointArn")));
  const std::string vault = call.input.Text("BackupVaultName");
  if (point && !vault.empty() && vault != point->vault()) return std::nullopt;
  return point;
}

}  // namespace openefs::control::backup
