// Migrating: takes every file system that shall go to another group a part of its way
// (control/cluster/groups/migration.h).
#include <algorithm>
#include <map>

#include "common/log.h"
#include "control/cluster/groups/jobs.h"
#include "control/cluster/groups/migration.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {
namespace {

// Also after a failure: clients may be waiting, so tries do not become rarer.
constexpr int64_t kIntervalMs = 250;
// Of one file system. Then the job renews its lease and sees whether the migration was cancelled.
constexpr int64_t kSliceMs = 500;
// Clients wait so long, and half as long again, when the holder dies after a seal.
constexpr int64_t kLeaseMs = 2'000;

class MigrateFileSystemsJob final : public Job {
 public:
  const char* name() const override { return "migrate_file_systems"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  int64_t longest_lease_ms() const override { return kLeaseMs; }
  bool HasWork(const pb::ClusterState& cluster) const override {
    return std::ranges::any_of(cluster.file_systems(), &pb::FileSystem::has_migration);
  }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  const pb::FileSystem* TakeDecided(const pb::ClusterState& cluster);

  FileSystemId last_ = 0;  // of those that are decided: it had its turn
};

// One file system is copied at a time, the oldest first. So one that is sealed never waits for its
// turn, whichever process goes on with it. Null: there is none.
const pb::FileSystem* FindCopied(const pb::ClusterState& cluster) {
  const pb::FileSystem* oldest = nullptr;
  for (const pb::FileSystem& fs : cluster.file_systems()) {
    if (!fs.has_migration() || fs.migration().step() != pb::Migration::COPYING) continue;
    if (oldest == nullptr || fs.migration().number() < oldest->migration().number()) oldest = &fs;
  }
  return oldest;
}

// In turns, because the group that has to drop its rows may be away for long.
const pb::FileSystem* MigrateFileSystemsJob::TakeDecided(const pb::ClusterState& cluster) {
  std::map<FileSystemId, const pb::FileSystem*> decided;
  for (const pb::FileSystem& fs : cluster.file_systems()) {
    if (fs.migration().step() != pb::Migration::COPYING) decided[fs.fs_id()] = &fs;
  }
  if (decided.empty()) return nullptr;
  auto next = decided.upper_bound(last_);
  if (next == decided.end()) next = decided.begin();
  last_ = next->first;
  return next->second;
}

// False: it got nowhere.
bool GoOn(JobContext& context, const pb::FileSystem& fs) {
  Migrator migrator(&context.metadata, &context.clock, context.signal, fs);
  const absl::StatusOr<Migrator::Outcome> outcome = migrator.Run(kSliceMs);
  context.items.Add(migrator.rows_sent());
  if (outcome.ok() || context.signal->Stopped()) return outcome.ok();
  Log(LogLevel::kWarning, "control.migration_waits",
      {{"file_system", fs.name()}, {"why", outcome.status().ToString()}});
  return false;
}

absl::StatusOr<RoundEnd> MigrateFileSystemsJob::RunRound(JobContext& context) {
  // The watcher's state may lack what the last round did. An older one does no harm.
  (void)TakeNewestState(context);
  RoundEnd end = RoundEnd::kIdle;
  for (const pb::FileSystem* fs : {FindCopied(*context.cluster), TakeDecided(*context.cluster)}) {
    if (fs != nullptr) end = std::max(end, GoOn(context, *fs) ? RoundEnd::kMore : RoundEnd::kDone);
  }
  return end;
}

}  // namespace

std::unique_ptr<Job> MakeMigrateFileSystemsJob() {
  return std::make_unique<MigrateFileSystemsJob>();
}

}  // namespace openefs::control
