// The vaults, plans and recovery points of the caller's account, and their ARNs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "control/api/efs/call.h"
#include "control/backup/service/record_keys.h"
#include "proto/backup.pb.h"

namespace openefs::control::backup {

using efs::Call;

// Types of resources, as ARNs name them.
inline constexpr char kVaultType[] = "backup-vault";
inline constexpr char kPlanType[] = "backup-plan";
inline constexpr char kPointType[] = "recovery-point";

std::string Arn(const Call& call, const char* type, const std::string& name);
// Empty: the ARN is of another type, account or region.
std::string NameIn(const Call& call, const char* type, const std::string& arn);
std::string SourceArn(const Call& call, const std::string& file_system);

template <typename... Names>
std::string KeyOf(const Call& call, const char* kind, const Names&... names) {
  return backup_keys::Key(kind, call.caller.account, names...);
}

// The key that remembers the idempotency token in `member`. A request without a token gets a unique
// one.
std::string TokenKey(const Call& call, const std::string& scope, const char* member);

uint64_t NowMs(const Call& call);

// The vault "Default" is created when it is first needed.
std::optional<ApiError> RequireVault(const Call& call, const std::string& name);

std::optional<pb::BackupPlan> FindPlan(const Call& call);  // by BackupPlanId
void StorePlan(const Call& call, const pb::BackupPlan& plan);

// By RecoveryPointArn, within BackupVaultName if the request has one.
std::optional<pb::RecoveryPoint> FindPoint(const Call& call);

}  // namespace openefs::control::backup
