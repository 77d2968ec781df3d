// The few actions of EC2 and STS that clients of EFS call beside its own: Terraform, the mount
// helper and the CSI driver ask for subnets, zones, security groups and who they are.
#pragma once

#include <span>
#include <string>

#include "control/api/protocol/protocol.h"
#include "control/api/protocol/query_call.h"
#include "control/web/http/http.h"

namespace openefs::control {

// Runs the action that the form names. The reply has its XML in `binary`, and in `body` the id that
// the audit log keeps. Blocks; any thread.
ApiResult RunQuery(Protocol protocol, const Form::Fields& fields, const Caller& caller,
                   const ApiServices& services);
HttpResponse RenderQuery(Protocol protocol, const std::string& action, const ApiReply& reply,
                         const std::string& request_id);

std::span<const QueryAction> Ec2Actions();
std::span<const QueryAction> StsActions();

}  // namespace openefs::control
