// The few actions of EC2 and STS that clients of EFS call beside its own: Terraform, the mount
// helper and the CSI driver ask for subnets, zones, security groups and who they are.
#pragma once

#include <map>
#include <span>
#include <string>

#include "control/api/protocol/query_call.h"
#include "control/web/http/http.h"

namespace openefs::control {

// A request whose signature is good, with what its body says, decoded. Blocks; any thread.
HttpResponse HandleQuery(const HttpRequest& request,
                         const std::multimap<std::string, std::string>& form, const Caller& caller,
                         const ApiServices& services);

std::span<const QueryAction> Ec2Actions();
std::span<const QueryAction> StsActions();

}  // namespace openefs::control
