#include "control/api/dispatcher.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <iterator>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/metrics/metrics.h"
#include "control/api/audit_fields.h"
#include "control/api/auth/permission.h"
#include "control/api/backup/actions.h"
#include "control/api/cloudtrail/lookup_events.h"
#include "control/api/cloudwatch/cloudwatch.h"
#include "control/api/ec2/access_checks.h"
#include "control/api/kms/kms.h"
#include "control/api/protocol/protocol.h"
#include "control/core/resources/metadata_error.h"
#include "control/web/http/request_id.h"
#include "control/web/http/signature.h"
#include "control/web/http/uri.h"

namespace openefs::control {
namespace {

constexpr char kCloudWatch[] = "monitoring";  // as signatures name it

// Whose requests a key of the cluster may sign. One server answers them all.
constexpr std::string_view kServices[] = {"elasticfilesystem", "ec2", "sts", "kms", kCloudWatch};

// Every user may ask who he is, whatever his policy says; as with AWS. Terraform and the console
// begin with it.
constexpr std::string_view kAlwaysAllowed[] = {"sts:GetCallerIdentity", "openefs:GetCaller"};

// Names the action of KMS or CloudWatch.
constexpr char kTargetHeader[] = "x-amz-target";

// Of a path in the log.
constexpr size_t kMaxLoggedBytes = 200;

constexpr size_t kAuditedKeyIdBytes = 20;

constexpr char kPlainHttpRefused[] =
    "Plain HTTP is accepted only from loopback. Use https:// at the same port; `openefs fs ca` "
    "prints the certificate for AWS_CA_BUNDLE. A proxy that ends TLS must be listed in "
    "api_proxies.";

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

// What a request asks KMS for is not in its body: whoever has seen one could ask for something else
// with it.
std::optional<SignatureError> CheckTarget(Protocol protocol, const Authorization& authorization) {
  const std::vector<std::string>& names = authorization.signed_headers;
  const bool is_signed = std::find(names.begin(), names.end(), kTargetHeader) != names.end();
  const bool has_target = protocol == Protocol::kJson || protocol == Protocol::kQueryJson;
  if (!has_target || is_signed) return std::nullopt;
  return SignatureError{SignatureError::Kind::kIncomplete,
                        "'X-Amz-Target' must be one of the 'SignedHeaders'."};
}

ApiError NeedsTls(const std::string& action) {
  return {400,
          "AccessDeniedException",
          absl::StrCat(action,
                       " carries plaintext, so other hosts must use https:// at the same port. "
                       "`openefs fs ca` prints the certificate for AWS_CA_BUNDLE."),
          {}};
}

std::optional<ApiError> CheckAccess(Protocol protocol, const Caller& caller,
                                    const std::string& key_policy,
                                    const absl::StatusOr<AccessChecks>& checks) {
  if (!checks.ok()) return ErrorOf(checks.status());
  const std::optional<Permission> denied = FindDenied(caller, key_policy, *checks);
  if (!denied ||
      std::count(std::begin(kAlwaysAllowed), std::end(kAlwaysAllowed), denied->asked.action) > 0) {
    return std::nullopt;
  }
  return AccessDenied(protocol, DenialText(*denied));
}

// The name of an action comes from a table of ours, or has proved that it is one by succeeding:
// what clients make up must not become a metric.
void Count(const std::string& action, int status, int64_t duration_ns) {
  metrics::GetCounter("openefs_api_requests_total", "Completed API requests",
                      {{"action", action}, {"status", std::to_string(status)}})
      .Add();
  metrics::GetLatency("openefs_api_request_seconds", "Latency of API requests",
                      {{"action", action}})
      .ObserveNs(duration_ns);
}

void AddRequestId(const std::string& id, HttpResponse& response) {
  for (const auto& [name, value] : response.headers) {
    if (absl::EqualsIgnoreCase(name, kRequestIdHeader)) return;
  }
  response.headers.emplace_back(kRequestIdHeader, id);
}

}  // namespace

// What has been found out about a request so far.
struct Dispatcher::Call {
  const HttpRequest& request;
  const Protocol protocol;
  const std::string id;
  std::string action = "none";  // for metrics
  std::string key_id = {};      // also of keys that do not exist
  std::string service = {};
  AccessKeys::Key key = nullptr;
  Caller caller = {};
  AuditRecord audit = {};
  bool admitted = false;
  bool written_ahead = false;  // its audit event
};

Dispatcher::Dispatcher(const ApiServices& services, const std::vector<ApiAction>& actions,
                       FormHandler forms)
    : services_(services),
      router_(actions),
      forms_(std::move(forms)),
      keys_(&services.records, &services.clock, services.root_key),
      log_gate_(&services.clock),
      plain_requests_(&services.records, &services.clock),
      auditor_(&services.metadata, &services.clock) {}

HttpResponse Dispatcher::Handle(const HttpRequest& request) {
  const int64_t began_ns = services_.clock.MonotonicNs();
  Call call{request, ProtocolOf(request), NewRequestId(services_.random)};
  call.audit.id = call.id;
  call.audit.region = services_.network.region;
  call.audit.caller.address = request.client;
  if (const std::string* agent = request.Header("user-agent")) call.audit.user_agent = *agent;
  HttpResponse response = Answer(call);
  Audit(call);
  AddRequestId(call.id, response);
  Count(call.action, response.status, services_.clock.MonotonicNs() - began_ns);
  return response;
}

HttpResponse Dispatcher::Answer(Call& call) {
  std::optional<ApiError> refusal = Authenticate(call);
  if (call.request.exposed && !call.request.proxied) {
    if (!refusal) plain_requests_.Note(call.caller);  // so that no stranger can change the status
    refusal = AccessDenied(call.protocol, kPlainHttpRefused);
  }
  if (refusal) {
    call.audit.error_code = refusal->code;  // the message may quote a session token
    LogRefusal(call, *refusal);
    return RenderError(call.protocol, *refusal, call.id);
  }
  const bool is_form = call.protocol == Protocol::kQuery || call.protocol == Protocol::kEc2;
  if (is_form && call.service != kCloudWatch) {
    HttpResponse response = RunForm(call);
    AuditXmlResult(response, call.audit);
    return response;
  }
  const ApiResult result = Run(call);
  AuditResult(result, call.audit);
  if (const auto* reply = std::get_if<ApiReply>(&result)) {
    return is_form ? cloudwatch::RenderAsXml(call.action, *reply, call.id)
                   : RenderReply(call.protocol, *reply);
  }
  const ApiError& error = std::get<ApiError>(result);
  const bool is_denied = error.status == 403 || error.code == "AccessDeniedException";
  if (is_denied || error.status >= 500) LogRefusal(call, error);
  return RenderError(call.protocol, error, call.id);
}

ApiResult Dispatcher::Run(Call& call) {
  if (call.service == kCloudWatch) return RunCloudWatch(call);
  if (call.service == cloudtrail::kService) return RunCloudTrail(call);
  return call.protocol == Protocol::kJson ? RunKms(call) : RunAction(call);
}

// ---- Who asks

std::optional<ApiError> Dispatcher::Authenticate(Call& call) {
  const auto read = ReadAuthorization(call.request, services_.clock.WallMs());
  if (const auto* error = std::get_if<SignatureError>(&read)) return ErrorOf(call.protocol, *error);
  const Authorization& authorization = std::get<Authorization>(read);
  call.key_id = authorization.access_key;
  call.service = authorization.service;
  call.audit.service = call.service;
  // Anything else may be a secret that was given in the place of the id.
  if (call.key_id.size() == kAuditedKeyIdBytes) call.audit.caller.access_key = call.key_id;
  if (const auto error = CheckTarget(call.protocol, authorization)) {
    return ErrorOf(call.protocol, *error);
  }
  const absl::StatusOr<AccessKeys::Key> key = keys_.Find(call.key_id);
  if (!key.ok()) return ErrorOf(key.status());
  if (*key == nullptr) return ErrorOf(call.protocol, UnknownKey());
  if (auto error = CheckSignature(call.request, authorization, (*key)->secret())) {
    return ErrorOf(call.protocol, *error);
  }
  call.key = *key;
  call.caller = {(*key)->account(), (*key)->user(),   (*key)->id(),       call.request.client,
                 (*key)->role(),    (*key)->policy(), call.request.secure};
  call.audit.caller = call.caller;
  return CheckService(call.protocol, call.service);
}

// The last step before every action. A change is audited first, so that a crash cannot hide it.
std::optional<ApiError> Dispatcher::Admit(Call& call, const absl::StatusOr<AccessChecks>& checks) {
  if (checks.ok()) AuditResources(*checks, call.audit);
  if (auto error = CheckAccess(call.protocol, call.caller, call.key->policy(), checks))
    return error;
  call.admitted = true;
  call.written_ahead = !call.audit.read_only && auditor_.WriteAhead(call.audit);
  return std::nullopt;
}

// ---- Actions of EFS

ApiResult Dispatcher::RunAction(Call& call) {
  auto match = router_.Find(call.request.method, PathOf(call.request.target));
  if (!match) return UnknownOperation(call.request);
  call.action = match->action->name;
  ApiRequest request{services_, call.caller, std::move(match->parameters), {}, {}};
  auto query = ParsePairs(QueryOf(call.request.target));
  if (!query) return BadRequest("The query can't be decoded.");
  request.query = {query->begin(), query->end()};
  auto body = ParseBody(call.request.body);
  if (const auto* error = std::get_if<ApiError>(&body)) return *error;
  request.body = std::move(std::get<boost::json::object>(body));
  const auto checks = AccessChecksOfRestCall(request, *match->action);
  AuditRestCall(request, *match->action, call.audit);
  if (auto error = Admit(call, checks)) {
    if (!checks.ok() || checks->empty()) return *error;
    return AnswerForMissing(call.caller, call.key->policy(), checks->front()).value_or(*error);
  }
  return match->action->run(request);
}

// ---- Actions of KMS

ApiResult Dispatcher::RunKms(Call& call) {
  const kms::Action* action = kms::FindAction(*call.request.Header(kTargetHeader));
  if (action == nullptr) return UnknownOperation(call.request);
  call.action = action->name;
  if (action->has_plaintext && call.request.exposed) return NeedsTls(call.action);
  ApiRequest request{services_, call.caller, {}, {}, {}};
  auto body = ParseBody(call.request.body);
  if (auto* error = std::get_if<ApiError>(&body)) {
    error->code = "SerializationException";
    return *std::move(error);
  }
  request.body = std::move(std::get<boost::json::object>(body));
  const auto checks = kms::AccessChecksOf(request, *action);
  AuditRequest(call.action, request.body, call.audit);
  if (auto error = Admit(call, checks)) {
    return *error;
  }
  return kms::RunAction(request, *action);
}

// ---- Actions of CloudTrail

ApiResult Dispatcher::RunCloudTrail(Call& call) {
  if (!cloudtrail::IsLookupEvents(*call.request.Header(kTargetHeader)))
    return UnknownOperation(call.request);
  call.action = "LookupEvents";
  auto body = ParseBody(call.request.body);
  if (const auto* error = std::get_if<ApiError>(&body)) return *error;
  AuditRequest(call.action, {}, call.audit);
  if (auto error = Admit(call, AccessChecks{{.action = "cloudtrail:LookupEvents"}})) return *error;
  return cloudtrail::LookupEvents(
      {services_, call.caller, {}, {}, std::move(std::get<boost::json::object>(body))});
}

// ---- Actions of CloudWatch

ApiResult Dispatcher::RunCloudWatch(Call& call) {
  auto decoded = cloudwatch::Decode(call.request);
  if (const auto* error = std::get_if<ApiError>(&decoded)) return *error;
  auto& [action, body] = std::get<cloudwatch::Request>(decoded);
  call.action = action->name;
  const AccessChecks checks = {{.action = "cloudwatch:" + call.action}};
  AuditRequest(call.action, {}, call.audit);
  if (auto error = Admit(call, checks)) {
    return *error;
  }
  return cloudwatch::RunAction({services_, call.caller, {}, {}, std::move(body)}, *action);
}

// ---- Forms

HttpResponse Dispatcher::RunForm(Call& call) {
  call.action = call.service;
  auto pairs = ParsePairs(call.request.body);
  if (!pairs) {
    return RenderError(call.protocol,
                       {400, "MalformedQueryString", "The form can't be decoded.", {}}, call.id);
  }
  const std::multimap<std::string, std::string> form(pairs->begin(), pairs->end());
  const auto field = form.find("Action");
  const std::string action = field == form.end() ? "" : field->second;
  if (!forms_ || action.empty()) {
    return RenderError(
        call.protocol,
        {400, "InvalidAction", absl::StrCat("There is no action '", action, "' here."), {}},
        call.id);
  }
  absl::StatusOr<AccessChecks> checks = AccessChecks{{.action = call.service + ":" + action}};
  if (call.protocol == Protocol::kEc2)
    checks = ec2::AccessChecksOf(Form(&form), call.caller, services_);
  boost::json::object members;
  for (const auto& [name, value] : form) members.emplace(name, value);
  AuditRequest(action, members, call.audit);
  if (const auto error = Admit(call, checks)) {
    LogRefusal(call, *error);
    return RenderError(call.protocol, *error, call.id);
  }
  HttpResponse response = forms_(call.request, form, call.caller);
  if (response.status < 400) call.action = action;
  return response;
}

void Dispatcher::Audit(Call& call) {
  AuditRecord& record = call.audit;
  if (call.admitted && record.read_only && record.error_code != "AccessDeniedException") return;
  if (!call.admitted) record.stage = pb::AuditEvent::REFUSED;
  if (record.name.empty()) AuditRequest(ClaimedAction(call.request, router_), {}, record);
  if (record.service.empty()) record.service = "openefs";
  auditor_.Complete(std::move(record), call.written_ahead);
}

// The query stays out of the log, and so do fields and body: they may hold what only the client
// should know.
void Dispatcher::LogRefusal(const Call& call, const ApiError& error) {
  const std::optional<uint64_t> left_out = log_gate_.Pass();
  if (!left_out) return;
  Log(error.status >= 500 ? LogLevel::kWarning : LogLevel::kInfo, "control.api_refused",
      {{"code", error.code},
       {"method", call.request.method.substr(0, kMaxLoggedBytes)},
       {"path", std::string(PathOf(call.request.target).substr(0, kMaxLoggedBytes))},
       {"access_key", call.key_id.substr(0, kMaxLoggedBytes)},
       {"client", call.request.client},
       {"request", call.id},
       {"not_logged", *left_out}});
}

}  // namespace openefs::control
