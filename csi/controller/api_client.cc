#include "csi/controller/api_client.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "control/web/http/json_text.h"

namespace openefs::csi {
namespace {

constexpr char kErrorCodePayload[] = "openefs.csi/ErrorCode";
constexpr char kSigningRegion[] = "us-east-1";  // the API accepts any
constexpr int64_t kRequestTimeoutMs = 20'000;
constexpr size_t kMaxReplyBytes = size_t{4} << 20;  // several times the longest list of snapshots
constexpr size_t kMaxIdleConnections = 8;

absl::StatusCode CodeOfRefusal(int http_status, const std::string& error_code) {
  if (error_code.ends_with("LimitExceeded")) return absl::StatusCode::kResourceExhausted;
  if (error_code.ends_with("NotFound")) return absl::StatusCode::kNotFound;
  if (http_status == 400) return absl::StatusCode::kInvalidArgument;
  if (http_status == 401 || http_status == 403) return absl::StatusCode::kPermissionDenied;
  if (http_status == 409) return absl::StatusCode::kFailedPrecondition;
  return absl::StatusCode::kUnavailable;
}

absl::StatusOr<boost::json::object> ReadReply(const std::string& origin,
                                              const control::HttpResponse& response) {
  boost::json::error_code malformed;
  const boost::json::value body =
      boost::json::parse(response.body.empty() ? "{}" : response.body, malformed);
  const boost::json::object* object = body.if_object();
  if (object != nullptr && response.status / 100 == 2) return *object;
  const std::string error_code = object == nullptr ? "" : control::TextIn(*object, "ErrorCode");
  if (error_code.empty()) {
    return absl::UnavailableError(absl::StrCat(
        origin, " does not answer as the openefs API does (HTTP status ", response.status, ")."));
  }
  absl::Status error(CodeOfRefusal(response.status, error_code),
                     absl::StrCat(error_code, ": ", control::TextIn(*object, "Message")));
  error.SetPayload(kErrorCodePayload, absl::Cord(error_code));
  return error;
}

}  // namespace

absl::StatusOr<boost::json::object> ApiClient::Call(const char* method, const std::string& target,
                                                    const boost::json::object& body) {
  const absl::StatusOr<control::Credentials> key = settings_.load_key();
  if (!key.ok()) return absl::UnavailableError(key.status().message());
  control::HttpRequest request;
  request.method = method;
  request.target = target;
  if (!body.empty()) request.body = boost::json::serialize(body);

  absl::StatusOr<boost::json::object> reply;
  const size_t first = preferred_;
  for (size_t attempt = 0; attempt < settings_.origins.size(); ++attempt) {
    const size_t index = (first + attempt) % settings_.origins.size();
    const std::string& origin = settings_.origins[index];
    const absl::StatusOr<control::HttpResponse> response = Send(origin, *key, request);
    reply = response.ok() ? ReadReply(origin, *response)
                          : absl::UnavailableError(absl::StrCat("Cannot reach ", origin, ": ",
                                                                response.status().message()));
    if (absl::IsUnavailable(reply.status())) continue;
    preferred_ = index;
    break;
  }
  return reply;
}

absl::StatusOr<control::HttpResponse> ApiClient::Send(const std::string& origin,
                                                      const control::Credentials& key,
                                                      control::HttpRequest request) {
  request.headers = {{"host", origin.substr(origin.find("//") + 2)},
                     {"content-type", "application/json"}};
  control::Sign(key, kSigningRegion, "elasticfilesystem", SystemClock::Get()->WallMs() / 1'000,
                &request);
  std::unique_ptr<control::HttpClient> http;
  if (MutexLock lock(mu_); !idle_.empty()) {
    http = std::move(idle_.back());
    idle_.pop_back();
  }
  if (http == nullptr) {
    http = std::make_unique<control::HttpClient>(
        settings_.ca_file, std::make_shared<StopSignal>(),
        control::HttpClientOptions{.timeout_ms = kRequestTimeoutMs,
                                   .max_response_bytes = kMaxReplyBytes});
  }
  OPENEFS_ASSIGN_OR_RETURN(control::HttpResponse response, http->Send(origin, request));
  MutexLock lock(mu_);
  if (idle_.size() < kMaxIdleConnections) idle_.push_back(std::move(http));
  return response;
}

bool IsApiError(const absl::Status& status, std::string_view error_code) {
  const auto payload = status.GetPayload(kErrorCodePayload);
  return payload.has_value() && std::string(*payload) == error_code;
}

}  // namespace openefs::csi
