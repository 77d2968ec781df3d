// The records of restores in place. The API writes them, and the job restore_snapshots runs them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "control/core/records/draft.h"
#include "proto/efs_keys.h"
#include "proto/restore.pb.h"

namespace openefs::control {

// The last SnapshotRestore of a file system. It goes with the records of its snapshots.
inline std::string SnapshotRestoreKey(const std::string& account, const std::string& file_system) {
  return efs_keys::SnapshotRecordsOf(account, file_system) + "restore";
}

// These hold that key until the restore has ended.
inline constexpr char kRunningRestores[] = "running-snapshot-restore/";
inline std::string RunningRestoreKey(const std::string& account, const std::string& file_system) {
  return kRunningRestores + account + "/" + file_system;
}

inline bool HasRestoreEnded(const pb::SnapshotRestore& restore) {
  return restore.state() >= pb::SnapshotRestore::COMPLETED;
}

// Writes both records.
void StoreSnapshotRestore(Draft& draft, const pb::SnapshotRestore& restore);

uint64_t RestorePercentDone(const pb::SnapshotRestore& restore);
// Without a value: it is not known.
std::optional<uint64_t> RestoreSecondsLeft(const pb::SnapshotRestore& restore);

// Data that returns from a snapshot may have an old data key, so the last rotation starts again.
void ReopenKeyChange(Draft& draft, const std::string& file_system);

}  // namespace openefs::control
