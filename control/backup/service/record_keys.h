// Keys of the records in proto/backup.proto. Whatever the API can name is stored below its account.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"

namespace openefs::control::backup_keys {

inline constexpr char kVaults[] = "backup-vault/";
inline constexpr char kPlans[] = "backup-plan/";
inline constexpr char kSelections[] = "backup-selection/";  // by plan and id
inline constexpr char kPoints[] = "recovery-point/";
inline constexpr char kBackupJobs[] = "backup-job/";
inline constexpr char kRestoreJobs[] = "restore-job/";
inline constexpr char kBackupQueues[] = "backup-queue/";  // by file system
inline constexpr char kRestoreQueues[] = "restore-queue/";

// The id of what a request has created, by scope and idempotency token.
inline constexpr char kTokens[] = "backup-token/";
// The key of a recovery point, by file system and id.
inline constexpr char kPointsByFileSystem[] = "recovery-point-of/";
// The key of a file system's last backup job, if that has failed or was partial.
inline constexpr char kFailures[] = "backup-failure/";
// A recovery point that is still to be deleted from its store, by file system, store and id.
inline constexpr char kTombstones[] = "backup-tombstone/";
// The job that the file system's next backup resumes.
inline constexpr char kSuspended[] = "backup-suspended/";
// By file system and store: the next backup waits for a prune; the progress of verification.
inline constexpr char kPruneTurns[] = "backup-prune-turn/";
inline constexpr char kVerifications[] = "backup-verification/";

// These belong to no account.
inline constexpr char kReport[] = "backup-report";
inline constexpr char kStoreTrial[] = "backup-store-trial";
inline constexpr char kStoreProbes[] = "backup-store-probe/";  // by control node
// By store: a file system that another writer has backed up there.
inline constexpr char kFencedStores[] = "backup-store-fenced/";

// With an empty last name, the prefix of all such keys.
template <typename... Names>
std::string Key(const char* kind, const std::string& account, const Names&... names) {
  return absl::StrCat(kind, account, absl::StrCat("/", names)...);
}

// The key of a recovery point of any account, in the order of expiry.
inline constexpr char kExpiries[] = "recovery-point-expiry/";
inline std::string Expiry(uint64_t expires_ms, const std::string& id) {
  return absl::StrCat(kExpiries, absl::Dec(expires_ms, absl::kZeroPad20), "/", id);
}

}  // namespace openefs::control::backup_keys
