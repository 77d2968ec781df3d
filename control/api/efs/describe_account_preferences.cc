#include "control/api/efs/account_preferences.h"
#include "control/api/efs/actions.h"
#include "control/api/protocol/page_marker.h"

namespace openefs::control::efs {

ApiResult DescribeAccountPreferences(const Call& call) {
  if (call.input.Has("NextToken")) return InvalidMarker("NextToken");
  return Reply(200, AccountPreferences());
}

}  // namespace openefs::control::efs
