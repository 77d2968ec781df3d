#include "control/api/backup/actions.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/recovery_points.h"

namespace openefs::control::backup {

ApiResult DeleteRecoveryPoint(const Call& call) {
  const auto point = FindPoint(call);
  if (!point && call.records.again()) return Reply(200, {});
  if (!point) return NotFound("Recovery point", call.input.Text("RecoveryPointArn"));
  if (point->attached())
    return InvalidRequest("The recovery point is in a store that is attached read-only.");
  if (point->restores() > 0) return InvalidRequest("The recovery point is being restored.");
  DiscardRecoveryPoint(call.records, *point);
  return Reply(200, {});
}

}  // namespace openefs::control::backup
