#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

ApiResult DescribeBackupJob(const Call& call) {
  const std::string id = call.input.Text("BackupJobId");
  const auto job = call.records.Find<pb::BackupJob>(KeyOf(call, backup_keys::kBackupJobs, id));
  if (!job) return NotFound("Backup job", id);
  return Reply(200, Describe(call, *job));
}

}  // namespace openefs::control::backup
