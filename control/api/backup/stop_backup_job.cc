#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/job_records.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

// The job run_backups cleans up.
ApiResult StopBackupJob(const Call& call) {
  const std::string id = call.input.Text("BackupJobId");
  auto job = call.records.Find<pb::BackupJob>(KeyOf(call, backup_keys::kBackupJobs, id));
  if (!job) return NotFound("Backup job", id);
  if (job->state() == pb::BackupJob::ABORTED) return Reply(200, {});
  if (HasBackupJobEnded(*job)) return InvalidRequest("Backup job '" + id + "' has already ended.");
  job->set_state(pb::BackupJob::ABORTED);
  job->set_message("The backup was stopped on request.");
  job->set_ended_ms(NowMs(call));
  StoreBackupJob(call.records, *job);
  return Reply(200, {});
}

}  // namespace openefs::control::backup
