// The one interface between the dispatcher and the services: EFS, Backup and our own actions, KMS,
// CloudTrail, CloudWatch, EC2 and STS. A service only decodes a request and hands back its action
// unrun. It has no way to answer but with an error, so every reply has passed admission and audit.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <variant>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "control/api/auth/permission.h"
#include "control/api/protocol/protocol.h"
#include "control/api/protocol/router.h"
#include "control/core/resources/action.h"
#include "control/web/http/http.h"

namespace openefs::control {

// Names the action of KMS, CloudTrail or CloudWatch.
inline constexpr char kTargetHeader[] = "x-amz-target";

// A request whose signature is good. What it refers to outlives its action.
struct SignedRequest {
  const HttpRequest& http;
  Protocol protocol;
  const std::string& id;
  const std::string& service;  // as its signature names it
  const Caller& caller;
  const ApiServices& services;
  const Router& router;  // of the actions of the rest-json protocol
};

struct PreparedAction {
  // For the audit log.
  std::string service;
  std::string name;
  boost::json::object members;

  absl::StatusOr<AccessChecks> checks;  // at least one
  absl::AnyInvocable<ApiResult()> run;  // blocks
  // Null: RenderReply does it.
  absl::AnyInvocable<HttpResponse(const ApiReply&)> render = nullptr;
};
using DecodedRequest = std::variant<PreparedAction, ApiError>;

// Refuses a signature for a service that does not speak the protocol here.
std::optional<ApiError> CheckService(Protocol protocol, const std::string& service);

// For a request that has passed CheckService. It changes nothing. `label` gets a name for metrics
// as soon as one is known, also if an error follows; it is never one that the client made up.
DecodedRequest DecodeRequest(const SignedRequest& request, std::string& label);

}  // namespace openefs::control
