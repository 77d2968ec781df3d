#include "control/backup/service/recovery_points.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/series.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

std::string RecoveryPointIndexKey(const pb::RecoveryPoint& point) {
  return backup_keys::Key(backup_keys::kPointsByFileSystem, point.source().account(),
                          point.source().id(), point.id());
}

void CountInVault(Draft& draft, const pb::RecoveryPoint& point, int change) {
  pb::BackupVault vault =
      FindOrMakeBackupVault(draft, point.source().account(), point.vault(), point.created_ms());
  vault.set_points(vault.points() + change);
  StoreBackupVault(draft, vault);
}

}  // namespace

std::optional<pb::BackupVault> FindBackupVault(Draft& draft, const std::string& account,
                                               const std::string& name) {
  return draft.Find<pb::BackupVault>(backup_keys::Key(backup_keys::kVaults, account, name));
}

pb::BackupVault FindOrMakeBackupVault(Draft& draft, const std::string& account,
                                      const std::string& name, uint64_t now_ms) {
  pb::BackupVault vault;
  vault.set_account(account);
  vault.set_name(name);
  vault.set_created_ms(now_ms);
  return FindBackupVault(draft, account, name).value_or(vault);
}

void StoreBackupVault(Draft& draft, const pb::BackupVault& vault) {
  draft.Put(backup_keys::Key(backup_keys::kVaults, vault.account(), vault.name()), vault);
}

absl::Status CheckBackupVault(Draft& draft, const std::string& account, const std::string& name) {
  const auto vault = FindBackupVault(draft, account, name);
  OPENEFS_RETURN_IF_ERROR(draft.status());
  if (!vault) return absl::NotFoundError(absl::StrCat("Backup vault '", name, "' does not exist."));
  if (vault->master_key().empty()) return absl::OkStatus();
  const auto key = draft.Find<pb::KmsKey>(efs_keys::KmsKey(vault->master_key()));
  OPENEFS_RETURN_IF_ERROR(draft.status());
  if (key && key->state() == pb::KmsKey::ENABLED) return absl::OkStatus();
  return absl::PermissionDeniedError(
      absl::StrCat("The key ", vault->key_arn(), " of backup vault '", name, "' is not enabled."));
}

std::optional<pb::RecoveryPoint> FindRecoveryPoint(Draft& draft, const std::string& account,
                                                   const std::string& id) {
  return draft.Find<pb::RecoveryPoint>(backup_keys::Key(backup_keys::kPoints, account, id));
}

PointQuality QualityOf(const pb::RecoveryPoint& point) {
  if (!point.damage().empty()) return PointQuality::kDamaged;
  return point.lost_files().count() > 0 ? PointQuality::kPartial : PointQuality::kGood;
}

uint64_t RecoveryPointExpiryMs(const pb::RecoveryPoint& point) {
  const int64_t days = point.lifecycle().delete_after_days();
  return days > 0 ? point.created_ms() + static_cast<uint64_t>(days) * kBackupDayMs : 0;
}

void StoreRecoveryPoint(Draft& draft, const pb::RecoveryPoint& point) {
  const std::string key =
      backup_keys::Key(backup_keys::kPoints, point.source().account(), point.id());
  const uint64_t expires_ms = RecoveryPointExpiryMs(point);
  const auto before = draft.Find<pb::RecoveryPoint>(key);
  if (!before) {
    CountInVault(draft, point, 1);
    draft.PutText(RecoveryPointIndexKey(point), key);
  } else if (RecoveryPointExpiryMs(*before) != expires_ms) {
    draft.Remove(backup_keys::Expiry(RecoveryPointExpiryMs(*before), point.id()));
  }
  if (expires_ms != 0) draft.PutText(backup_keys::Expiry(expires_ms, point.id()), key);
  draft.Put(key, point);
}

absl::Status UpdateRecoveryPoint(metadata::RecordStore& records, const pb::RecoveryPoint& listed,
                                 absl::FunctionRef<void(pb::RecoveryPoint&)> update) {
  return Decide(records, [&](Draft& draft) {
    auto point = FindRecoveryPoint(draft, listed.source().account(), listed.id());
    if (!point) return false;
    update(*point);
    StoreRecoveryPoint(draft, *point);
    return true;
  });
}

void ForgetRecoveryPoint(Draft& draft, const pb::RecoveryPoint& point) {
  draft.Remove(backup_keys::Key(backup_keys::kPoints, point.source().account(), point.id()));
  draft.Remove(RecoveryPointIndexKey(point));
  draft.Remove(backup_keys::Expiry(RecoveryPointExpiryMs(point), point.id()));
  CountInVault(draft, point, -1);
}

void DiscardRecoveryPoint(Draft& draft, const pb::RecoveryPoint& point) {
  ForgetRecoveryPoint(draft, point);
  draft.PutText(backup_keys::Key(backup_keys::kTombstones, point.source().account(),
                                 point.source().id(), point.store(), point.id()),
                point.id());
}

void DiscardBackupOutput(Draft& draft, const pb::BackupJob& job) {
  if (job.store().empty()) return;                // it never started
  const std::string name = job.id() + "-output";  // of no recovery point
  draft.PutText(BackupSeries::Of(job).Key(backup_keys::kTombstones, name), name);
}

}  // namespace openefs::control
