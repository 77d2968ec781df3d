// Migrating: takes every file system that shall go to another group a part of its way
// (control/groups/migration.h).
#include <algorithm>
#include <map>

#include "common/log.h"
#include "control/groups/migration.h"
#include "control/jobs/job.h"

namespace openefs::control {
namespace {

// After a failure clients may be waiting, so the next try does not wait longer and longer.
constexpr int64_t kIntervalMs = 250;
constexpr int64_t kIdleIntervalMs = 500;
// Of one file system. Then the job renews its lease and sees whether the migration was cancelled.
constexpr int64_t kSliceMs = 1'000;

class MigrateFileSystemsJob final : public Job {
 public:
  const char* name() const override { return "migrate_file_systems"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  int64_t idle_interval_ms() const override { return kIdleIntervalMs; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  const pb::FileSystem* TakeNext(const pb::ClusterState& cluster);

  FileSystemId last_ = 0;  // that had its turn
  metrics::Gauge& migrating_ =
      metrics::GetGauge("openefs_file_systems_migrating", "File systems on their way to a group");
};

// In turns, so that a group that does not answer holds up no other migration for long.
const pb::FileSystem* MigrateFileSystemsJob::TakeNext(const pb::ClusterState& cluster) {
  std::map<FileSystemId, const pb::FileSystem*> migrating;
  for (const pb::FileSystem& fs : cluster.file_systems()) {
    if (fs.has_migration()) migrating[fs.fs_id()] = &fs;
  }
  migrating_.Set(std::ssize(migrating));
  if (migrating.empty()) return nullptr;
  auto next = migrating.upper_bound(last_);
  if (next == migrating.end()) next = migrating.begin();
  last_ = next->first;
  return next->second;
}

absl::StatusOr<RoundEnd> MigrateFileSystemsJob::RunRound(JobContext& context) {
  const auto& known = context.cluster->file_systems();
  if (std::any_of(known.begin(), known.end(), [](const auto& fs) { return fs.has_migration(); })) {
    // The watcher's state may lack what the last round did. An older one does no harm.
    (void)TakeNewestState(context);
  }
  const pb::FileSystem* const fs = TakeNext(*context.cluster);
  if (fs == nullptr) return RoundEnd::kIdle;
  Migrator migrator(&context.metadata, &context.clock, context.signal, *fs);
  const absl::StatusOr<Migrator::Outcome> outcome = migrator.Run(kSliceMs);
  context.items.Add(migrator.rows_sent());
  if (outcome.ok()) return RoundEnd::kMore;
  if (context.signal->Stopped()) return absl::CancelledError("stopping");
  Log(LogLevel::kWarning, "control.migration_waits",
      {{"file_system", fs->name()}, {"why", outcome.status().ToString()}});
  return RoundEnd::kDone;
}

}  // namespace

std::unique_ptr<Job> MakeMigrateFileSystemsJob() {
  return std::make_unique<MigrateFileSystemsJob>();
}

}  // namespace openefs::control
