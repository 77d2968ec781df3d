// The actions of CloudWatch that read the namespace AWS/EFS (docs/users/metering.md). Older clients
// send forms and newer ones send JSON or CBOR. The actions always see JSON.
#pragma once

#include <boost/json/object.hpp>
#include <span>
#include <string>
#include <variant>
#include "control/api/efs/call.h"
#include "control/web/http/http.h"

namespace openefs::control::cloudwatch {

struct Action {
  const char* name;
  const char* members;  // of the request, as control/api/protocol/model.h has them
  efs::Meaning meaning;
};

std::span<const Action> AllActions();

struct Request {
  const Action* action;
  boost::json::object body;
};

std::variant<Request, ApiError> Decode(const HttpRequest& request);

// Blocks; any thread.
ApiResult RunAction(const ApiRequest& request, const Action& action);

// The answer to a form.
HttpResponse RenderAsXml(const std::string& action, const ApiReply& reply,
                         const std::string& request_id);

}  // namespace openefs::control::cloudwatch
