#include <algorithm>
#include <boost/json/array.hpp>
#include <utility>

#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "metadata/client/admission.h"
#include "metadata/client/mount_addresses.h"

namespace openefs::control::efs {

ApiResult DescribeMountTargetSecurityGroups(const Call& call) {
  const std::string id = call.input.Text("MountTargetId");
  const auto mount_target = FindMountTarget(call, id);
  if (!mount_target) return MountTargetNotFound(id);
  const auto& groups = mount_target->security_groups();
  boost::json::object body = {{"SecurityGroups", boost::json::array(groups.begin(), groups.end())}};
  // Beyond EFS. The groups alone do not say whom a copy admits.
  const auto copy = FindFileSystem(call, mount_target->file_system());
  const auto inherits = [&](const std::string& address) {
    return metadata::InheritsClients(*copy, *mount_target, FamilyOf(address));
  };
  if (copy && std::ranges::any_of(metadata::AddressesOf(*mount_target), inherits)) {
    const pb::AccessRules& rules = copy->inherited_access().rules();
    boost::json::array clients(rules.clients().begin(), rules.clients().end());
    if (rules.any_client()) clients.emplace_back(AllAddresses(IpFamily::kIpv4));
    body["InheritedClients"] = std::move(clients);
  }
  return Reply(200, std::move(body));
}

}  // namespace openefs::control::efs
