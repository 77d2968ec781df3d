#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"

namespace openefs::control::backup {

ApiResult DescribeRecoveryPoint(const Call& call) {
  const auto point = FindPoint(call);
  if (!point) return NotFound("Recovery point", call.input.Text("RecoveryPointArn"));
  return Reply(200, Describe(call, *point));
}

}  // namespace openefs::control::backup
