#include "control/api/efs/account_preferences.h"
#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"

namespace openefs::control::efs {

ApiResult PutAccountPreferences(const Call& call) {
  if (call.input.Text("ResourceIdType") != "LONG_ID") {
    return BadRequest("ResourceIdType must be LONG_ID: short ids are not supported.");
  }
  return Reply(200, AccountPreferences());
}

}  // namespace openefs::control::efs
