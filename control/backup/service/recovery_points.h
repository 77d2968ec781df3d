// The records of vaults and recovery points, which change together with their counts and indexes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "control/core/records/draft.h"
#include "proto/backup.pb.h"

namespace openefs::control {

inline constexpr uint64_t kBackupMinuteMs = 60'000;
inline constexpr uint64_t kBackupDayMs = 86'400'000;

inline constexpr char kNoBackupStore[] =
    "The cluster has no backup store; an operator sets one with `openefs backup set-store`.";

std::optional<pb::BackupVault> FindBackupVault(Draft& draft, const std::string& account,
                                               const std::string& name);
// The caller stores the vault.
pb::BackupVault FindOrMakeBackupVault(Draft& draft, const std::string& account,
                                      const std::string& name, uint64_t now_ms);
void StoreBackupVault(Draft& draft, const pb::BackupVault& vault);

// NOT_FOUND: the vault is gone. PERMISSION_DENIED: its KMS key is not enabled.
absl::Status CheckBackupVault(Draft& draft, const std::string& account, const std::string& name);

std::optional<pb::RecoveryPoint> FindRecoveryPoint(Draft& draft, const std::string& account,
                                                   const std::string& id);

enum class PointQuality { kDamaged, kPartial, kGood };  // ascending
PointQuality QualityOf(const pb::RecoveryPoint& point);

// 0: it never expires.
uint64_t RecoveryPointExpiryMs(const pb::RecoveryPoint& point);

// Adds or replaces a point; a missing vault is created. At most one point per draft.
void StoreRecoveryPoint(Draft& draft, const pb::RecoveryPoint& point);
// Changes the current version of a point, unless it is gone. Blocks.
absl::Status UpdateRecoveryPoint(metadata::RecordStore& records, const pb::RecoveryPoint& listed,
                                 absl::FunctionRef<void(pb::RecoveryPoint&)> update);
// Removes the records of a point that was found in this draft. Its data stays in the store.
void ForgetRecoveryPoint(Draft& draft, const pb::RecoveryPoint& point);
// The same, and the job prune_backups deletes its data.
void DiscardRecoveryPoint(Draft& draft, const pb::RecoveryPoint& point);
// Has prune_backups free the packs of an unsuccessful backup. A manifest with its id stays: the
// same job may have completed before the cluster went back in time.
void DiscardBackupOutput(Draft& draft, const pb::BackupJob& job);

}  // namespace openefs::control
