#include <algorithm>

#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/parse.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/recovery_points.h"

namespace openefs::control::backup {

ApiResult UpdateRecoveryPointLifecycle(const Call& call) {
  auto point = FindPoint(call);
  if (!point) return NotFound("Recovery point", call.input.Text("RecoveryPointArn"));
  if (point->attached())
    return InvalidRequest("The recovery point is in a store that is attached read-only.");
  point->clear_lifecycle();
  if (auto error = ReadLifecycle(call.input.Part("Lifecycle"), *point->mutable_lifecycle()))
    return *error;
  point->clear_retained();
  point->set_lifecycle_updated_ms(std::max(NowMs(call), point->lifecycle_updated_ms() + 1));
  point->set_lifecycle_pending(true);
  StoreRecoveryPoint(call.records, *point);
  return Reply(200, Describe(call, *point));
}

}  // namespace openefs::control::backup
