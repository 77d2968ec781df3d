// Deletes discarded recovery points from their stores. A tombstone stays until the space has been
// reclaimed. The store must be listed between two backups, so a prune that finds one running asks
// the next to wait for that. The sweep runs beside backups.
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/stores.h"
#include "control/backup/engine/writer_fence.h"
#include "control/backup/repository/proven_points.h"
#include "control/backup/repository/prune.h"
#include "control/backup/service/backup_snapshots.h"
#include "control/backup/service/jobs.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/recovery_points.h"
#include "control/backup/service/retention.h"
#include "control/backup/service/series.h"
#include "control/core/records/follow_records.h"
#include "control/core/records/typed_records.h"
#include "control/core/scheduler/queued_job.h"
#include "control/core/scheduler/stopped_jobs.h"
#include "control/file_systems/snapshots/catalog.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr uint32_t kTombstonesPerPrune = 1'000;
constexpr int64_t kPrunePollMs = 2'000;
constexpr int64_t kFencedPrunePollMs = 60'000;
// A prune that fails may have read every tree of the file system first.
constexpr Backoff kPruneBackoff = {60'000, 600'000};

class SeriesPruner {
 public:
  SeriesPruner(JobContext& context, const BackupSeries& series)
      : context_(context),
        series_(series),
        turn_key_(series.Key(backup_keys::kPruneTurns)),
        records_(&context.metadata, context.signal) {}

  absl::StatusOr<Requeue> Run(const SealingKey* root_key) {
    OPENEFS_ASSIGN_OR_RETURN(
        const auto page,
        records_.List(series_.Key(backup_keys::kTombstones, ""), "", kTombstonesPerPrune));
    const absl::Status done =
        page.records.empty() ? absl::OkStatus() : Reclaim(root_key, page.records);
    if (absl::IsAborted(done)) {
      OPENEFS_RETURN_IF_ERROR(SetTurn(true));
      return Requeue::After(kPrunePollMs);
    }
    OPENEFS_RETURN_IF_ERROR(SetTurn(false));
    if (fenced_) return Requeue::After(kFencedPrunePollMs);
    OPENEFS_RETURN_IF_ERROR(done);
    for (const metadata::Record& tombstone : page.records) {
      OPENEFS_RETURN_IF_ERROR(
          records_.Change(metadata::RecordChange().Remove(tombstone.key)).status());
      context_.items.Add();
    }
    return page.end ? Requeue::Never() : Requeue::Now();
  }

 private:
  absl::Status SetTurn(bool wanted) {
    return Decide(records_, [&](Draft& draft) {
      const bool exists = !draft.FindText(turn_key_).empty();
      wanted ? draft.PutText(turn_key_, "wanted") : draft.Remove(turn_key_);
      return exists != wanted;
    });
  }

  absl::Status CheckFence(const Repository& repository) {
    absl::Status status = CheckSoleWriter(records_, repository, series_.file_system);
    fenced_ = absl::IsFailedPrecondition(status);
    return status;
  }

  // A job records its store before it first writes there.
  absl::StatusOr<BackupActivity> ReadActivity() {
    Draft draft(records_, /*again=*/false);
    BackupActivity activity;
    const auto queue =
        draft.Find<pb::BackupQueue>(series_.FileSystemKey(backup_keys::kBackupQueues));
    if (queue && !queue->jobs().empty()) {
      const auto job = draft.Find<pb::BackupJob>(queue->jobs(0));
      activity.running = !job || job->store() == series_.store;
    }
    OPENEFS_RETURN_IF_ERROR(draft.status());
    if (activity.running) return activity;
    OPENEFS_ASSIGN_OR_RETURN(const auto points, ListPointsOfSource(records_, series_));
    for (const pb::RecoveryPoint& point : points) {
      if (point.store() == series_.store) activity.points.insert(point.id());
    }
    return activity;
  }

  // One change replaces a point's record by its tombstone. A take-over may revive the point, but
  // it first removes the tombstone, so that is read again afterwards.
  absl::Status CheckDiscarded(const metadata::Record& tombstone) {
    if (tombstone.key != series_.Key(backup_keys::kTombstones, tombstone.value))
      return InvariantViolation("a tombstone names another recovery point than its key");
    Draft draft(records_, /*again=*/false);
    const auto point = FindRecoveryPoint(draft, series_.account, tombstone.value);
    if (!point || point->attached() || point->store() != series_.store) return draft.status();
    OPENEFS_ASSIGN_OR_RETURN(const metadata::Record current, records_.Read(tombstone.key));
    if (current.revision != tombstone.revision)
      return absl::AbortedError("the points have changed");
    return InvariantViolation("recovery point " + point->id() + " is both kept and discarded");
  }

  absl::Status Reclaim(const SealingKey* root_key,
                       const std::vector<metadata::Record>& tombstones) {
    OPENEFS_ASSIGN_OR_RETURN(const BackupActivity activity, ReadActivity());
    if (activity.running) return absl::AbortedError("a backup is running");
    for (const metadata::Record& tombstone : tombstones)
      OPENEFS_RETURN_IF_ERROR(CheckDiscarded(tombstone));
    SnapshotCatalog snapshots(&context_.metadata, context_.signal, series_.account,
                              series_.file_system);
    for (const metadata::Record& tombstone : tombstones)
      OPENEFS_RETURN_IF_ERROR(snapshots.ReleaseAll(BackupSnapshotHolder(tombstone.value)));
    const auto store = FindBackupStore(records_, series_.store);
    if (!store.ok() && !absl::IsNotFound(store.status())) return store.status();
    if (!store.ok() || store->read_only()) return absl::OkStatus();  // detached since
    OPENEFS_ASSIGN_OR_RETURN(const Repository repository,
                             OpenBackupStore(records_, series_.store, root_key, context_.signal));
    OPENEFS_RETURN_IF_ERROR(CheckFence(repository));
    std::set<std::string> deleted;
    for (const metadata::Record& tombstone : tombstones) {
      // A take-over drops tombstones before it lifts the fence.
      OPENEFS_ASSIGN_OR_RETURN(const metadata::Record current, records_.Read(tombstone.key));
      if (current.revision == 0) continue;
      const PointName point{series_.file_system, tombstone.value};
      OPENEFS_RETURN_IF_ERROR(repository.DeletePoint(point));
      OPENEFS_RETURN_IF_ERROR(repository.store().Delete(LifecycleObjectName(point)));
      deleted.insert(point.id);
    }
    // Without its tombstone, a point whose deletion went to another server would come back.
    OPENEFS_ASSIGN_OR_RETURN(const auto left, ListProvenPoints(repository, series_.file_system));
    for (const std::string& id : left) {
      if (deleted.contains(id)) return absl::UnavailableError("the store has not deleted " + id);
    }
    return FreeSpace(repository);
  }

  absl::Status FreeSpace(const Repository& repository) {
    Draft draft(records_, /*again=*/false);
    std::vector<pb::BackupCheckpoint> suspended;
    const auto job = draft.Find<pb::BackupJob>(series_.FileSystemKey(backup_keys::kSuspended));
    if (job && job->store() == series_.store) suspended.push_back(job->backup().checkpoint());
    const auto source =
        draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(series_.account, series_.file_system));
    OPENEFS_RETURN_IF_ERROR(draft.status());
    const auto read_activity = [&]() -> absl::StatusOr<BackupActivity> {
      OPENEFS_RETURN_IF_ERROR(CheckFence(repository));
      return ReadActivity();
    };
    OPENEFS_ASSIGN_OR_RETURN(const PrunePlan plan,
                             PlanPrune(repository, series_.file_system, read_activity, suspended));
    OPENEFS_RETURN_IF_ERROR(SetTurn(false));
    OPENEFS_RETURN_IF_ERROR(Sweep(repository, plan).status());
    if (source || !plan.listed_points.empty()) return absl::OkStatus();
    return ForgetWriter(records_, repository, series_.file_system);
  }

  JobContext& context_;
  const BackupSeries& series_;
  const std::string turn_key_;
  metadata::RecordStore records_;
  bool fenced_ = false;
};

class PruneBackupsJob final : public QueuedJob {
 public:
  explicit PruneBackupsJob(RootKeyPtr root_key)
      : QueuedJob({.max_running_per_lane = 2, .backoff = kPruneBackoff}),
        root_key_(std::move(root_key)) {}

  const char* name() const override { return "prune_backups"; }
  int64_t interval_ms() const override { return kPrunePollMs; }

 private:
  absl::Status Discover(JobContext& context) override {
    const auto note = [this](const metadata::Record& tombstone) {
      const std::vector<std::string> names = absl::StrSplit(tombstone.key, '/');
      if (tombstone.revision == 0 || names.size() != 5) return;
      const BackupSeries series{names[1], names[2], names[3]};
      const auto step = [this, series](JobContext& own) {
        JobGuard guard(metadata::RecordStore(&own.metadata, own.signal), name(), series.Name());
        return guard.Run([&] { return SeriesPruner(own, series).Run(root_key_.get()); });
      };
      Add(series.Key(""), step, series.store);
    };
    metadata::RecordStore records(&context.metadata, context.signal);
    if (TakeResync()) revision_ = UINT64_MAX;
    return FollowRecords(
        records, backup_keys::kTombstones, &revision_, [] {}, note);
  }

  const RootKeyPtr root_key_;
  uint64_t revision_ = UINT64_MAX;
};

}  // namespace

std::unique_ptr<Job> MakePruneBackupsJob(RootKeyPtr root_key) {
  return std::make_unique<PruneBackupsJob>(std::move(root_key));
}

}  // namespace openefs::control
