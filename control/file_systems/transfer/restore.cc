#include "control/file_systems/transfer/restore.h"

#include <algorithm>

#include "proto/efs.pb.h"

namespace openefs::control {

void StoreSnapshotRestore(Draft& draft, const pb::SnapshotRestore& restore) {
  const std::string key = SnapshotRestoreKey(restore.account(), restore.file_system());
  const std::string running = RunningRestoreKey(restore.account(), restore.file_system());
  draft.Put(key, restore);
  HasRestoreEnded(restore) ? draft.Remove(running) : draft.PutText(running, key);
}

uint64_t RestorePercentDone(const pb::SnapshotRestore& restore) {
  if (restore.state() == pb::SnapshotRestore::COMPLETED) return 100;
  return std::min<uint64_t>(99, 100 * restore.done_keys() / (restore.total_keys() + 1));
}

std::optional<uint64_t> RestoreSecondsLeft(const pb::SnapshotRestore& restore) {
  const uint64_t done = restore.done_keys();
  if (restore.state() != pb::SnapshotRestore::RESTORING || done == 0 ||
      done > restore.total_keys() || restore.updated_ms() < restore.started_ms())
    return std::nullopt;
  const uint64_t elapsed_ms = restore.updated_ms() - restore.started_ms();
  return 1 + elapsed_ms * (restore.total_keys() - done) / done / 1'000;
}

void ReopenKeyChange(Draft& draft, const std::string& file_system) {
  auto change = draft.Find<pb::EfsKeyChange>(efs_keys::KeyChange(file_system));
  if (!change.has_value()) return;
  change->clear_done_ms();
  change->set_found(true);  // a pass that is under way is followed by another
  draft.Put(efs_keys::KeyChange(file_system), *change);
}

}  // namespace openefs::control
