#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/api/efs/listing.h"
#include "control/api/efs/resources.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

ApiResult DescribeProtectedResource(const Call& call) {
  const std::string arn = call.input.Text("ResourceArn");
  const std::string index = KeyOf(call, backup_keys::kPointsByFileSystem, efs::IdOf(call, arn), "");
  const auto newest =
      efs::ParseAll<pb::RecoveryPoint>(call, efs::ListByIndex(call, index, {"", 1}));
  if (newest.empty()) return NotFound("Protected resource", arn);
  return Reply(200, DescribeSource(call, newest.front()));
}

}  // namespace openefs::control::backup
