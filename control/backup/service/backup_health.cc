#include "control/backup/service/backup_health.h"

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/stores.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/recovery_points.h"
#include "control/backup/service/store_prober.h"

namespace openefs::control {
namespace {

constexpr uint32_t kMaxBackupProblems = 1'000;
constexpr uint64_t kLateBackupMs = 60 * kBackupMinuteMs;

void CountBackupProblem(Draft& draft, const std::string& job_key, BackupHealth::Problem& problem) {
  if (++problem.file_systems > 1) return;
  const auto job = draft.Find<pb::BackupJob>(job_key);
  if (!job) return;
  problem.example =
      absl::StrCat(job->file_system(), " of account ", job->account(),
                   job->message().empty() ? "" : ": ", absl::StripSuffix(job->message(), "."));
}

}  // namespace

absl::StatusOr<BackupHealth> ReadBackupHealth(metadata::RecordStore& records, uint64_t now_ms) {
  Draft draft(records, /*again=*/false);
  BackupHealth health;
  health.lacks_store = draft.FindText(kCurrentBackupStore).empty();
  for (const auto& failure : draft.List(backup_keys::kFailures, "", kMaxBackupProblems).records) {
    CountBackupProblem(draft, failure.value, health.failed);
  }
  for (const auto& record :
       draft.List(backup_keys::kBackupQueues, "", kMaxBackupProblems).records) {
    const auto queue = draft.Parse<pb::BackupQueue>(record);
    if (queue && !queue->jobs().empty() && now_ms > queue->progress_ms() + kLateBackupMs) {
      CountBackupProblem(draft, queue->jobs(0), health.late);
    }
  }
  health.report = draft.Find<pb::BackupReport>(backup_keys::kReport).value_or(pb::BackupReport());
  for (const auto& fenced :
       draft.List(backup_keys::kFencedStores, "", kMaxBackupProblems).records) {
    const std::string id(absl::StripPrefix(fenced.key, backup_keys::kFencedStores));
    const auto store = draft.Find<pb::BackupStore>(kBackupStores + id);
    if (store && !store->read_only()) health.fenced_stores.push_back(id);
  }
  OPENEFS_ASSIGN_OR_RETURN(health.failed_probes, ReadStoreProbes(records, now_ms));
  for (const pb::BackupStoreProbe& probe : health.failed_probes) {
    if (!probe.expiry_rule().empty()) health.expiry_rule = probe.expiry_rule();
    if (probe.volume_id() == 0 || health.lacks_store) continue;
    health.store_volumes.insert(probe.volume_id());
    health.store_disks.insert(probe.disks().begin(), probe.disks().end());
  }
  std::erase_if(health.failed_probes, [](const auto& probe) { return probe.error().empty(); });
  OPENEFS_RETURN_IF_ERROR(draft.status());
  return health;
}

}  // namespace openefs::control
