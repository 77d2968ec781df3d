#include <optional>
#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/api/backup/tags.h"
#include "control/backup/service/plans.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/recovery_points.h"
#include "control/core/resources/master_keys.h"

namespace openefs::control::backup {
namespace {

constexpr size_t kMaxVaults = 300;  // AWS's quota

// The key of an external KMS is only recorded.
std::optional<ApiError> SetVaultKey(const Call& call, pb::BackupVault& vault) {
  vault.set_key_arn(call.input.Text("EncryptionKeyArn"));
  if (vault.key_arn().empty() || !call.services.network.kms.empty()) return std::nullopt;
  const auto key =
      FindMasterKey(call.records, call.services.network, call.caller.account, vault.key_arn());
  if (!key || key->state() != pb::KmsKey::ENABLED)
    return InvalidParameter("EncryptionKeyArn: there is no enabled key '" + vault.key_arn() + "'.");
  vault.set_master_key(key->id());
  return std::nullopt;
}

}  // namespace

ApiResult CreateBackupVault(const Call& call) {
  const std::string name = call.input.Text("BackupVaultName");
  const std::string request_id = call.input.Text("CreatorRequestId");
  if (const auto existing = FindBackupVault(call.records, call.caller.account, name)) {
    if (request_id.empty() || existing->request_id() != request_id)
      return AlreadyExists("Backup vault", name);
    return Reply(200, Describe(call, *existing));
  }
  if (name == kAutomaticBackupVault)
    return InvalidParameter("The name '" + name + "' is reserved.");
  if (!call.records.HasFewer(KeyOf(call, backup_keys::kVaults, ""), kMaxVaults))
    return LimitExceeded(kMaxVaults, "backup vaults per account");
  pb::BackupVault vault =
      FindOrMakeBackupVault(call.records, call.caller.account, name, NowMs(call));
  vault.set_request_id(request_id);
  if (auto error = SetVaultKey(call, vault)) return *error;
  if (auto error = MergeTags(call, call.input.Map("BackupVaultTags"), *vault.mutable_tags()))
    return *error;
  StoreBackupVault(call.records, vault);
  return Reply(200, Describe(call, vault));
}

}  // namespace openefs::control::backup
