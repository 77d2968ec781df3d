#include "control/api/efs/security_groups.h"
#include "control/api/openefs/actions.h"
#include "control/core/resources/security_groups.h"

namespace openefs::control::api {

ApiResult DescribeSecurityGroupMembers(const efs::Call& call) {
  const std::string id = call.input.Text("SecurityGroup");
  const auto group = FindSecurityGroup(call.records, call.caller.account, id);
  if (!group) return efs::SecurityGroupNotFound(id);
  return efs::Reply(
      200, {{"Members", boost::json::array(group->members().begin(), group->members().end())}});
}

}  // namespace openefs::control::api
