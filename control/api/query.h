// The few actions of EC2 and STS that clients of EFS call beside its own: Terraform, the mount
// helper and the CSI driver ask for subnets, zones, security groups and who they are.
#pragma once

#include <map>
#include <span>
#include <string>
#include <variant>

#include "control/api/action.h"
#include "control/api/draft.h"
#include "control/api/form.h"
#include "control/api/http.h"

namespace openefs::control {

// A request whose signature is good, with what its body says, decoded. Blocks; any thread.
HttpResponse HandleQuery(const HttpRequest& request,
                         const std::multimap<std::string, std::string>& form, const Caller& caller,
                         const ApiServices& services);

// ---- for the actions, one in each file of control/api/ec2 and control/api/sts

struct QueryCall {
  const Form& form;
  const Caller& caller;
  const ApiServices& services;
  Draft& records;               // an error changes nothing
  const std::string& fresh_id;  // 17 hex digits for the id of what the request creates
};

// What stands inside the answer's element, as XML.
using QueryResult = std::variant<std::string, ApiError>;

struct QueryAction {
  const char* name;
  QueryResult (*run)(const QueryCall& call);
};

std::span<const QueryAction> Ec2Actions();
std::span<const QueryAction> StsActions();

}  // namespace openefs::control
