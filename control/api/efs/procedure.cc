#include "control/api/efs/procedure.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "control/api/auth/permission.h"
#include "control/api/efs/access_checks.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/protocol/protocol.h"
#include "control/core/resources/metadata_error.h"

namespace openefs::control::efs {
namespace {

const ApiAction& ActionOfStep(std::string_view name) {
  return *std::ranges::find(EfsActions(), name, &ApiAction::name);
}

ApiRequest RequestOfStep(const Call& call, boost::json::object members) {
  return {call.services, call.caller, {}, {}, std::move(members), &call.records};
}

}  // namespace

std::optional<ApiError> AuthorizeStep(const Call& call, std::string_view action,
                                      boost::json::object members) {
  if (call.caller.access_key.empty()) return std::nullopt;  // a command on a host
  const auto checks = AccessChecksOf(RequestOfStep(call, std::move(members)), ActionOfStep(action));
  if (!checks.ok()) return ErrorOf(checks.status());
  const std::optional<Permission> denied = FindDenied(call.caller, call.caller.policy, *checks);
  if (!denied) return std::nullopt;
  return AccessDenied(Protocol::kRestJson, DenialText(*denied));
}

std::optional<ApiError> RunStep(const Call& call, std::string_view action,
                                const boost::json::object& members) {
  if (auto error = AuthorizeStep(call, action, members)) return error;
  ApiResult result = ActionOfStep(action).run(RequestOfStep(call, members));
  if (auto* error = std::get_if<ApiError>(&result)) return std::move(*error);
  return std::nullopt;
}

std::optional<ApiError> AddMountTargets(const Call& call, const std::string& file_system,
                                        const Input& settings) {
  const auto found = FindFileSystem(call, file_system);
  if (!found) return FileSystemNotFound(file_system);
  boost::json::object members = {{"FileSystemId", file_system}};
  for (const char* name : {"IpAddressType", "SecurityGroups"}) {
    if (settings.Has(name)) members[name] = settings.members().at(name);
  }
  for (const Subnet& subnet : call.services.network.subnets) {
    if (!found->zone().empty() && found->zone() != subnet.zone) continue;
    members["SubnetId"] = subnet.id;
    if (auto error = RunStep(call, "CreateMountTarget", members)) return error;
  }
  return std::nullopt;
}

}  // namespace openefs::control::efs
