// Backups and restores as sequences of steps. A step takes seconds and bounded memory, and returns
// the next checkpoint, which the caller stores. Any process may continue from the stored
// checkpoint, also after a step failed or its result was lost.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/backup/repository/repository.h"
#include "control/core/scheduler/job.h"
#include "control/file_systems/transfer/transfer_context.h"

namespace openefs::control {

// Backups and restores continue past unreadable files, and list them in `lost_files`.
struct BackupEngineContext {
  JobContext& job;
  const Repository& repository;
  FileSystemId fs_id;       // the source of a backup, the destination of a restore
  metadata::DataHome home;  // of that file system
  // A step ends once it has reached one of these.
  uint64_t step_rows = 50'000;
  uint64_t step_bytes = uint64_t{1} << 30;
  int64_t step_ms = 5'000;
  PlaceData place_data = nullptr;  // of a full restore
};

// False: the job has failed, and the message says why. True: repeat the step later.
bool IsRetryableBackupError(const absl::Status& status);

// The caller holds both snapshots until the backup is done.
struct BackupTask {
  std::string file_system;  // "fs-..."
  uint64_t snapshot = 0;
  // An earlier point of this file system in this store, and its snapshot. The backup is full if
  // there is none, or if that point is missing, was made from another snapshot or has lost a node.
  std::string base_point = {};
  uint64_t base_snapshot = 0;
  // EfsSnapshot.id and SnapshotUuid of both. A cluster that went back in time can repeat numbers.
  std::string snapshot_id = {};
  std::string snapshot_uuid = {};
  std::string base_snapshot_id = {};
  std::string base_snapshot_uuid = {};
  std::string record_key = {};  // as in ChangeRange
};

// Starts again if the checkpoint is of other snapshots, or a prune has revoked it. Data that is
// missing from the store or recorded as damaged is stored again.
absl::StatusOr<pb::BackupCheckpoint> RunBackupStep(const BackupEngineContext& context,
                                                   const BackupTask& task,
                                                   pb::BackupCheckpoint checkpoint);

// Writes the manifest, after a checkpoint that is done was stored. The caller fills in what the
// checkpoint does not know. Idempotent. Returns the manifest that the store holds, which is never
// replaced: with another `snapshot_uuid`, it is another writer's point of the same name.
// Without a value: the tree is no longer whole, so clear `done` and run more steps.
absl::StatusOr<std::optional<pb::BackupManifest>> FinishBackup(
    const BackupEngineContext& context, const pb::BackupCheckpoint& checkpoint,
    pb::BackupManifest manifest);

// The part of FinishBackup that needs no cluster.
//   ALREADY_EXISTS       The store has a point of this name from another snapshot.
//   FAILED_PRECONDITION  The backup is incomplete, or its tree is no longer whole.
absl::Status PublishBackup(const Repository& repository, const pb::BackupCheckpoint& checkpoint,
                           pb::BackupManifest manifest);

struct RestoreTask {
  std::string job;  // unique
  PointName point;
  // Empty: fills the root of a new, empty file system with the source's shard count; clients see
  // nothing until it is done. Otherwise: copies into a new directory of this name in the root of
  // any file system.
  std::string directory = {};
  std::vector<std::string> paths = {};  // with `directory`: absolute paths; none means all
  std::string account = {};             // of the destination
  std::string destination = {};         // "fs-..."
};

// The entry that `directory` has until the restore ends.
inline std::string RestoreLinksName(const std::string& job) { return ".openefs-incomplete-" + job; }

// NOT_FOUND: the point or a path does not exist.
absl::StatusOr<pb::RestoreCheckpoint> RunRestoreStep(const BackupEngineContext& context,
                                                     const RestoreTask& task,
                                                     pb::RestoreCheckpoint checkpoint);

}  // namespace openefs::control
