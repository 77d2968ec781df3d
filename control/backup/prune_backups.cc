// Deletes discarded recovery points from their stores, for one file system per round. A tombstone
// stays until the space has been reclaimed.
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "common/return_if_error.h"
#include "control/backup/backup_snapshots.h"
#include "control/backup/jobs.h"
#include "control/backup/record_keys.h"
#include "control/backup_engine/stores.h"
#include "control/records/test_scale.h"
#include "control/records/typed_records.h"
#include "control/repository/prune.h"
#include "control/snapshots/catalog.h"

namespace openefs::control {
namespace {

constexpr uint32_t kTombstonesPerRound = 1'000;
// A prune that fails may have read every tree of the file system first.
constexpr int64_t kPruneBackoffMs = 600'000;

struct PruneTarget {
  std::string account;
  std::string file_system;
  std::string store;

  std::string Tombstones() const {
    return backup_keys::Key(backup_keys::kTombstones, account, file_system, store, "");
  }
};

absl::StatusOr<BackupActivity> ReadBackupActivity(metadata::RecordStore& records,
                                                  const PruneTarget& target) {
  const auto queue = records.Read(
      backup_keys::Key(backup_keys::kBackupQueues, target.account, target.file_system));
  if (!queue.ok()) return queue.status();
  BackupActivity activity;
  activity.running = queue->revision != 0;
  if (activity.running) return activity;
  const auto add = [&](const pb::RecoveryPoint& point) {
    if (point.store() == target.store) activity.points.insert(point.id());
  };
  OPENEFS_RETURN_IF_ERROR(ForEachIndexedRecord<pb::RecoveryPoint>(
      records,
      backup_keys::Key(backup_keys::kPointsByFileSystem, target.account, target.file_system, ""),
      add));
  return activity;
}

class PruneBackupsJob final : public Job {
 public:
  explicit PruneBackupsJob(RootKeyPtr root_key) : root_key_(std::move(root_key)) {}

  const char* name() const override { return "prune_backups"; }
  int64_t interval_ms() const override { return ScaledWaitMs(10'000); }

  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override {
    metadata::RecordStore records(&context.metadata, context.signal);
    const auto next = records.List(backup_keys::kTombstones, cursor_, 1);
    if (absl::IsFailedPrecondition(next.status())) return RoundEnd::kIdle;  // feature version 1
    if (!next.ok()) return next.status();
    if (next->records.empty()) {
      cursor_.clear();
      std::erase_if(retry_ms_,
                    [&](const auto& retry) { return retry.second <= context.clock.MonotonicMs(); });
      return RoundEnd::kIdle;
    }
    cursor_ = next->records.front().key;
    const std::vector<std::string> names = absl::StrSplit(cursor_, '/');
    if (names.size() != 5) return absl::DataLossError("the key " + cursor_ + " is malformed");
    const PruneTarget target{names[1], names[2], names[3]};
    cursor_ = target.Tombstones() + "~";  // above every id
    if (retry_ms_.contains(cursor_)) return RoundEnd::kMore;
    const absl::Status done = Reclaim(context, records, target);
    if (done.ok() || absl::IsAborted(done)) return RoundEnd::kMore;
    retry_ms_[cursor_] = context.clock.MonotonicMs() + kPruneBackoffMs;
    return done;
  }

 private:
  absl::Status Reclaim(JobContext& context, metadata::RecordStore& records,
                       const PruneTarget& target) {
    const auto activity = ReadBackupActivity(records, target);
    if (!activity.ok() || activity->running) return activity.status();
    const auto tombstones = records.List(target.Tombstones(), "", kTombstonesPerRound);
    if (!tombstones.ok()) return tombstones.status();
    SnapshotCatalog snapshots(&context.metadata, context.signal, target.account,
                              target.file_system);
    for (const metadata::Record& tombstone : tombstones->records) {
      OPENEFS_RETURN_IF_ERROR(snapshots.ReleaseAll(BackupSnapshotHolder(tombstone.value)));
    }
    OPENEFS_RETURN_IF_ERROR(DeleteFromStore(context, records, target, tombstones->records));
    for (const metadata::Record& tombstone : tombstones->records) {
      OPENEFS_RETURN_IF_ERROR(
          records.Change(metadata::RecordChange().Remove(tombstone.key)).status());
      context.items.Add();
    }
    return absl::OkStatus();
  }

  absl::Status DeleteFromStore(JobContext& context, metadata::RecordStore& records,
                               const PruneTarget& target,
                               const std::vector<metadata::Record>& tombstones) {
    const auto store = FindBackupStore(records, target.store);
    if (!store.ok() && !absl::IsNotFound(store.status())) return store.status();
    if (!store.ok() || store->read_only()) return absl::OkStatus();  // detached since
    const auto repository = OpenBackupStore(records, target.store, root_key_.get(), context.signal);
    if (!repository.ok()) return repository.status();
    for (const metadata::Record& tombstone : tombstones) {
      OPENEFS_RETURN_IF_ERROR(repository->DeletePoint({target.file_system, tombstone.value}));
    }
    return Prune(*repository, target.file_system,
                 [&] { return ReadBackupActivity(records, target); })
        .status();
  }

  const RootKeyPtr root_key_;
  std::string cursor_;
  std::map<std::string, int64_t> retry_ms_;  // by cursor; monotonic time
};

}  // namespace

std::unique_ptr<Job> MakePruneBackupsJob(RootKeyPtr root_key) {
  return std::make_unique<PruneBackupsJob>(std::move(root_key));
}

}  // namespace openefs::control
