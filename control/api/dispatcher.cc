#include "control/api/dispatcher.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/strings/match.h"
#include "common/log.h"
#include "common/metrics/metrics.h"
#include "control/api/audit_fields.h"
#include "control/api/auth/permission.h"
#include "control/api/protocol/protocol.h"
#include "control/api/services.h"
#include "control/core/resources/metadata_error.h"
#include "control/web/http/request_id.h"
#include "control/web/http/signature.h"
#include "control/web/http/uri.h"

namespace openefs::control {
namespace {

// Every user may ask who he is, whatever his policy says; as with AWS. Terraform and the console
// begin with it.
constexpr std::string_view kAlwaysAllowed[] = {"sts:GetCallerIdentity", "openefs:GetCaller"};

// Of a path in the log.
constexpr size_t kMaxLoggedBytes = 200;

constexpr size_t kAuditedKeyIdBytes = 20;

constexpr char kPlainHttpRefused[] =
    "Plain HTTP is accepted only from loopback. Use https:// at the same port; `openefs fs ca` "
    "prints the certificate for AWS_CA_BUNDLE. A proxy that ends TLS must be listed in "
    "api_proxies.";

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

std::optional<ApiError> CheckAccess(Protocol protocol, const Caller& caller,
                                    const std::string& key_policy,
                                    const absl::StatusOr<AccessChecks>& checks) {
  if (!checks.ok()) return ErrorOf(checks.status());
  if (checks->empty()) return ErrorOf(absl::InternalError("an action without an access check"));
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
  absl::AnyInvocable<HttpResponse(const ApiReply&)> render = nullptr;  // as in PreparedAction
  bool admitted = false;
  bool written_ahead = false;  // its audit event
};

Dispatcher::Dispatcher(const ApiServices& services, const std::vector<ApiAction>& actions)
    : services_(services),
      router_(actions),
      upgrade_(&services.metadata),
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

std::string Dispatcher::ActionOf(const HttpRequest& request) const {
  return ClaimedAction(request, router_);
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
  const ApiResult result = Run(call);
  AuditResult(result, call.audit);
  if (const auto* reply = std::get_if<ApiReply>(&result)) {
    return call.render ? call.render(*reply) : RenderReply(call.protocol, *reply);
  }
  const ApiError& error = std::get<ApiError>(result);
  const bool is_denied = error.status == 403 || error.code == "AccessDeniedException";
  if (is_denied || error.status >= 500) LogRefusal(call, error);
  return RenderError(call.protocol, error, call.id);
}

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
  if (auto error = upgrade_.RefuseUntilFinalized()) return error;  // it may have no keys yet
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

// The only place where an action runs. A change is audited first, so that a crash cannot hide it.
ApiResult Dispatcher::Run(Call& call) {
  DecodedRequest decoded = DecodeRequest(
      {call.request, call.protocol, call.id, call.service, call.caller, services_, router_},
      call.action);
  if (auto* error = std::get_if<ApiError>(&decoded)) return std::move(*error);
  PreparedAction& action = std::get<PreparedAction>(decoded);
  call.render = std::move(action.render);
  AuditAction(action.service, action.name, action.members, call.audit);
  if (action.checks.ok()) AuditResources(*action.checks, call.audit);

  const std::string& policy = call.key->policy();
  if (const auto error = CheckAccess(call.protocol, call.caller, policy, action.checks)) {
    if (!action.checks.ok() || action.checks->empty()) return *error;
    return AnswerForMissing(call.caller, policy, action.checks->front()).value_or(*error);
  }
  call.admitted = true;
  call.written_ahead = !call.audit.read_only && auditor_.WriteAhead(call.audit);

  ApiResult result = action.run();
  if (std::holds_alternative<ApiReply>(result)) call.action = std::move(action.name);
  return result;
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
