#include <string>
#include <utility>

#include "control/api/openefs/actions.h"
#include "proto/efs_keys.h"

namespace openefs::control::api {

// Who has signed, and where he can mount from.
ApiResult GetCaller(const efs::Call& call) {
  const Network& network = call.services.network;
  boost::json::array zones;
  for (const Subnet& subnet : network.subnets) {
    boost::json::object zone = {{"Name", subnet.zone}, {"SubnetId", subnet.id}};
    if (!subnet.cidr.empty() && !subnet.ipv6_cidr.empty()) zone["DualStack"] = true;
    zones.push_back(std::move(zone));
  }
  boost::json::object caller = {
      {"Account", call.caller.account},
      {"User", call.caller.role.empty() ? call.caller.user : "role/" + call.caller.role},
      {"CanEncrypt", call.services.root_key != nullptr},
      {"Administrator", IsAdministrator(call.caller)},
      {"Region", network.region},
      {"VpcId", network.vpc},
      {"NfsPort", network.nfs_port},
      {"AvailabilityZones", std::move(zones)}};
  // It can't be deleted, and has addresses besides its mount targets.
  const std::string first = call.records.FindText(efs_keys::FirstFileSystem());
  if (IsAdministrator(call.caller) && !first.empty()) caller["FirstFileSystemId"] = first;
  return efs::Reply(200, std::move(caller));
}

}  // namespace openefs::control::api
