#include "control/api/services.h"

#include <boost/json/parse.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/api/audit_fields.h"
#include "control/api/backup/actions.h"
#include "control/api/cloudtrail/lookup_events.h"
#include "control/api/cloudwatch/cloudwatch.h"
#include "control/api/ec2/access_checks.h"
#include "control/api/kms/kms.h"
#include "control/api/query.h"
#include "control/web/http/uri.h"

namespace openefs::control {
namespace {

constexpr char kCloudWatch[] = "monitoring";  // as signatures name it

// Whose requests a key of the cluster may sign. One server answers them all.
constexpr std::string_view kServices[] = {"elasticfilesystem", "ec2", "sts", "kms", kCloudWatch};

ApiError BadRequest(std::string message) { return {400, "BadRequest", std::move(message), {}}; }

std::variant<boost::json::object, ApiError> ParseBody(const std::string& body) {
  if (body.find_first_not_of(" \t\r\n") == std::string::npos) return boost::json::object();
  boost::json::error_code error;
  boost::json::value value = boost::json::parse(body, error);
  if (error) return BadRequest("The body is not JSON: " + error.message() + ".");
  if (!value.is_object()) return BadRequest("The body must be a JSON object.");
  return std::move(value.get_object());
}

// Not 404, which clients would take for a resource that is gone.
ApiError UnknownOperation(const HttpRequest& request) {
  const std::string* target = request.Header(kTargetHeader);
  return {
      400,
      "UnknownOperationException",
      absl::StrCat("There is no action ", request.method, " ", std::string(PathOf(request.target)),
                   target == nullptr ? "" : " ", target == nullptr ? "" : *target, "."),
      {}};
}

ApiError NeedsTls(const std::string& action) {
  return {400,
          "AccessDeniedException",
          absl::StrCat(action,
                       " carries plaintext, so other hosts must use https:// at the same port. "
                       "`openefs fs ca` prints the certificate for AWS_CA_BUNDLE."),
          {}};
}

DecodedRequest DecodeRest(const SignedRequest& asked, std::string& label) {
  auto match = asked.router.Find(asked.http.method, PathOf(asked.http.target));
  if (!match) return UnknownOperation(asked.http);
  const ApiAction& action = *match->action;
  label = action.name;
  const auto query = ParsePairs(QueryOf(asked.http.target));
  if (!query) return BadRequest("The query can't be decoded.");
  auto body = ParseBody(asked.http.body);
  if (const auto* error = std::get_if<ApiError>(&body)) return *error;
  ApiRequest request{asked.services,
                     asked.caller,
                     std::move(match->parameters),
                     {query->begin(), query->end()},
                     std::get<boost::json::object>(std::move(body))};
  return PreparedAction{
      .service = action.service,
      .name = action.name,
      .members = MembersOfRestCall(request, action),
      .checks = AccessChecksOfRestCall(request, action),
      .run = [&action, request = std::move(request)] { return action.run(request); }};
}

DecodedRequest DecodeKms(const SignedRequest& asked, std::string& label) {
  const kms::Action* action = kms::FindAction(*asked.http.Header(kTargetHeader));
  if (action == nullptr) return UnknownOperation(asked.http);
  label = action->name;
  if (action->has_plaintext && asked.http.exposed) return NeedsTls(action->name);
  auto body = ParseBody(asked.http.body);
  if (auto* error = std::get_if<ApiError>(&body)) {
    error->code = "SerializationException";
    return *std::move(error);
  }
  ApiRequest request{
      asked.services, asked.caller, {}, {}, std::get<boost::json::object>(std::move(body))};
  return PreparedAction{
      .service = asked.service,
      .name = action->name,
      .members = request.body,
      .checks = kms::AccessChecksOf(request, *action),
      .run = [action, request = std::move(request)] { return kms::RunAction(request, *action); }};
}

DecodedRequest DecodeCloudTrail(const SignedRequest& asked, std::string& label) {
  if (!cloudtrail::IsLookupEvents(*asked.http.Header(kTargetHeader)))
    return UnknownOperation(asked.http);
  label = "LookupEvents";
  auto body = ParseBody(asked.http.body);
  if (const auto* error = std::get_if<ApiError>(&body)) return *error;
  ApiRequest request{
      asked.services, asked.caller, {}, {}, std::get<boost::json::object>(std::move(body))};
  return PreparedAction{
      .service = asked.service,
      .name = label,
      .members = {},
      .checks = AccessChecks{{.action = "cloudtrail:LookupEvents"}},
      .run = [request = std::move(request)] { return cloudtrail::LookupEvents(request); }};
}

DecodedRequest DecodeCloudWatch(const SignedRequest& asked, std::string& label) {
  auto decoded = cloudwatch::Decode(asked.http);
  if (const auto* error = std::get_if<ApiError>(&decoded)) return *error;
  auto& found = std::get<cloudwatch::Request>(decoded);
  const cloudwatch::Action* action = found.action;
  label = action->name;
  ApiRequest request{asked.services, asked.caller, {}, {}, std::move(found.body)};
  PreparedAction prepared{.service = asked.service,
                          .name = label,
                          .members = {},
                          .checks = AccessChecks{{.action = "cloudwatch:" + label}},
                          .run = [action, request = std::move(request)] {
                            return cloudwatch::RunAction(request, *action);
                          }};
  if (asked.protocol == Protocol::kQuery) {
    prepared.render = [action, asked](const ApiReply& reply) {
      return cloudwatch::RenderAsXml(action->name, reply, asked.id);
    };
  }
  return prepared;
}

// Of EC2 and STS. Policies are asked even about an action that does not exist.
DecodedRequest DecodeQuery(const SignedRequest& asked, std::string& label) {
  label = asked.service;
  const auto pairs = ParsePairs(asked.http.body);
  if (!pairs) return ApiError{400, "MalformedQueryString", "The form can't be decoded.", {}};
  Form::Fields fields(pairs->begin(), pairs->end());
  const auto field = fields.find("Action");
  const std::string name = field == fields.end() ? "" : field->second;
  if (name.empty()) return ApiError{400, "InvalidAction", "There is no action '' here.", {}};
  boost::json::object members;
  for (const auto& [key, value] : fields) members.emplace(key, value);
  absl::StatusOr<AccessChecks> checks = AccessChecks{{.action = asked.service + ":" + name}};
  if (asked.protocol == Protocol::kEc2)
    checks = ec2::AccessChecksOf(Form(&fields), asked.caller, asked.services);
  return PreparedAction{.service = asked.service,
                        .name = name,
                        .members = std::move(members),
                        .checks = std::move(checks),
                        .run =
                            [asked, fields = std::move(fields)] {
                              return RunQuery(asked.protocol, fields, asked.caller, asked.services);
                            },
                        .render =
                            [asked, name](const ApiReply& reply) {
                              return RenderQuery(asked.protocol, name, reply, asked.id);
                            }};
}

}  // namespace

std::optional<ApiError> CheckService(Protocol protocol, const std::string& service) {
  if (protocol == Protocol::kRestJson && service == backup::kService) return std::nullopt;
  if (protocol == Protocol::kJson && service == cloudtrail::kService) return std::nullopt;
  // The protocol is told by more than the signature covers; the policy is asked about the service.
  const bool fits =
      (protocol == Protocol::kEc2) == (service == "ec2") &&
      (protocol == Protocol::kJson) == (service == "kms") &&
      (protocol == Protocol::kQuery ? service != "elasticfilesystem"
                                    : IsCloudWatchOnly(protocol) == (service == kCloudWatch));
  for (const std::string_view known : kServices) {
    if (fits && service == known) return std::nullopt;
  }
  const char* correct = protocol == Protocol::kJson  ? "kms"
                        : IsCloudWatchOnly(protocol) ? kCloudWatch
                                                     : "elasticfilesystem";
  return ErrorOf(protocol,
                 SignatureError{SignatureError::Kind::kMismatch,
                                absl::StrCat("Credential should be scoped to correct service: '",
                                             correct, "'.")});
}

DecodedRequest DecodeRequest(const SignedRequest& request, std::string& label) {
  if (request.service == kCloudWatch) return DecodeCloudWatch(request, label);
  if (request.service == cloudtrail::kService) return DecodeCloudTrail(request, label);
  if (request.protocol == Protocol::kJson) return DecodeKms(request, label);
  if (request.protocol == Protocol::kRestJson) return DecodeRest(request, label);
  return DecodeQuery(request, label);
}

}  // namespace openefs::control
