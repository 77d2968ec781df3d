#include "control/api/backup/actions.h"
#include "control/api/backup/listing.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

ApiResult ListBackupPlans(const Call& call) {
  return ListPage<pb::BackupPlan>(call, KeyOf(call, backup_keys::kPlans, ""), "BackupPlansList");
}

}  // namespace openefs::control::backup
