// The protocols of the services that stock clients ask here, and what answers and errors look like
// in each. Pure.
#pragma once

#include <string>

#include "control/core/resources/action.h"
#include "control/web/http/http.h"
#include "control/web/http/signature.h"

namespace openefs::control {

enum class Protocol {
  kRestJson,   // EFS
  kJson,       // KMS: the action is named in X-Amz-Target
  kQueryJson,  // CloudWatch for newer clients: like kJson, with the error codes of kQuery
  kQuery,      // STS and CloudWatch: forms, answered in XML
  kEc2,        // the same with errors and codes of its own
  kCbor,       // CloudWatch for the newest clients: kQueryJson in CBOR, with the action in the path
};

constexpr bool IsCloudWatchOnly(Protocol protocol) {
  return protocol == Protocol::kQueryJson || protocol == Protocol::kCbor;
}

// X-Amz-Target has this before the name of an action of CloudWatch.
inline constexpr char kCloudWatchTarget[] = "GraniteServiceVersion20100801.";

// Told before anything about the request is proved: errors must be readable in any case.
Protocol ProtocolOf(const HttpRequest& request);

HttpResponse RenderReply(Protocol protocol, const ApiReply& reply);  // of those with JSON
// `result` is XML, and `xmlns` names the service.
HttpResponse RenderQueryReply(const char* xmlns, const std::string& action,
                              const std::string& result, const std::string& request_id);
HttpResponse RenderEc2Reply(const std::string& action, const std::string& result,
                            const std::string& request_id);
HttpResponse RenderError(Protocol protocol, const ApiError& error, const std::string& request_id);

// By codes that clients know. The JavaScript SDK corrects its clock after those for kExpired.
ApiError ErrorOf(Protocol protocol, const SignatureError& error);
// The caller is known, but may not do that.
ApiError AccessDenied(Protocol protocol, std::string message);

}  // namespace openefs::control
