#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/listing.h"
#include "control/api/backup/resources.h"
#include "control/api/efs/resources.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

ApiResult ListRecoveryPointsByResource(const Call& call) {
  const std::string arn = call.input.Text("ResourceArn");
  const std::string index = KeyOf(call, backup_keys::kPointsByFileSystem, efs::IdOf(call, arn), "");
  return ListPage<pb::RecoveryPoint>(call, index, "RecoveryPoints", efs::ListByIndex);
}

}  // namespace openefs::control::backup
