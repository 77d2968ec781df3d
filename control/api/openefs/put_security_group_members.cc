#include "common/ip_range.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/security_groups.h"
#include "control/api/openefs/actions.h"
#include "control/core/resources/security_groups.h"
#include "proto/efs_keys.h"

namespace openefs::control::api {

// On AWS the members of a group are the instances that it is attached to. Here they are addresses.
ApiResult PutSecurityGroupMembers(const efs::Call& call) {
  const std::string id = call.input.Text("SecurityGroup");
  auto group = FindSecurityGroup(call.records, call.caller.account, id);
  if (!group) return efs::SecurityGroupNotFound(id);
  group->clear_members();
  for (const std::string& member : call.input.Texts("Members")) {
    if (!IpRange::Parse(member)) {
      return efs::BadRequest("Members: '" + member +
                             "' is neither an IP address nor a CIDR block.");
    }
    group->add_members(member);
  }
  call.records.Put(efs_keys::SecurityGroup(call.caller.account, id), *group);
  return efs::Reply(
      200, {{"Members", boost::json::array(group->members().begin(), group->members().end())}});
}

}  // namespace openefs::control::api
