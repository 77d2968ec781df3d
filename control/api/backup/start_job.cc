#include "control/api/backup/start_job.h"

#include <string>

#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/job_records.h"

namespace openefs::control::backup {

ApiResult StartJob(const Call& call, const char* kind, PrepareJob prepare) {
  const std::string token_key = TokenKey(call, kind, "IdempotencyToken");
  const auto earlier =
      call.records.Find<pb::BackupJob>(KeyOf(call, kind, call.records.FindText(token_key)));
  if (earlier) return efs::Reply(200, Describe(call, *earlier));

  pb::BackupJob job;
  job.set_account(call.caller.account);
  job.set_id(call.fresh_id);
  job.set_role(call.input.Text("IamRoleArn"));
  job.set_created_ms(NowMs(call));
  job.set_token_key(token_key);
  if (auto error = prepare(call, job)) return *error;
  if (!EnqueueBackupJob(call.records, job))
    return LimitExceeded(kMaxQueuedBackupJobs, "unfinished jobs per file system");
  call.records.PutText(token_key, job.id());
  return efs::Reply(200, Describe(call, job));
}

}  // namespace openefs::control::backup
