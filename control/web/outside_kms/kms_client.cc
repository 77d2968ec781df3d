#include "control/web/outside_kms/kms_client.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <iterator>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/log.h"
#include "control/web/http/credentials.h"
#include "control/web/http/json_text.h"
#include "control/web/http/signature.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

constexpr char kKmsErrorPayload[] = "openefs/kms-error";

struct Meaning {
  const char* error;
  absl::StatusCode code;
};

// The errors by which a KMS says something of a key or a ciphertext:
// https://docs.aws.amazon.com/kms/latest/APIReference/API_Decrypt.html
constexpr Meaning kMeanings[] = {
    {"AccessDeniedException", absl::StatusCode::kFailedPrecondition},
    {"DisabledException", absl::StatusCode::kFailedPrecondition},
    {"IncorrectKeyException", absl::StatusCode::kDataLoss},
    {"InvalidArnException", absl::StatusCode::kInvalidArgument},
    {"InvalidCiphertextException", absl::StatusCode::kDataLoss},
    {"InvalidKeyUsageException", absl::StatusCode::kInvalidArgument},
    {"KMSInvalidStateException", absl::StatusCode::kFailedPrecondition},
    {"NotFoundException", absl::StatusCode::kNotFound},
    {"ValidationException", absl::StatusCode::kInvalidArgument},
};

absl::StatusCode CodeOf(const std::string& error) {
  const auto* found = std::find_if(std::begin(kMeanings), std::end(kMeanings),
                                   [&](const Meaning& each) { return error == each.error; });
  return found == std::end(kMeanings) ? absl::StatusCode::kUnavailable : found->code;
}

// Proxies on the way answer with what is no JSON, and with any status.
json::object ObjectIn(const std::string& body) {
  json::error_code error;
  json::value value = json::parse(body, error);
  return error || !value.is_object() ? json::object() : std::move(value.get_object());
}

// {"__type": "com.amazonaws.kms#DisabledException", "message": "..."}
absl::Status StatusOf(const HttpResponse& answer, const json::object& body) {
  const std::string type = TextIn(body, "__type");
  const std::string error = type.substr(type.find('#') + 1);
  std::string message = TextIn(body, "message");
  if (message.empty()) message = TextIn(body, "Message");
  // A server that has failed says nothing of keys.
  const absl::StatusCode code =
      answer.status >= 400 && answer.status < 500 ? CodeOf(error) : absl::StatusCode::kUnavailable;
  absl::Status status(
      code, absl::StrCat(error.empty() ? absl::StrCat("HTTP status ", answer.status) : error,
                         message.empty() ? "" : ": ", message));
  status.SetPayload(kKmsErrorPayload, absl::Cord(error));
  return status;
}

}  // namespace

std::string KmsErrorOf(const absl::Status& status) {
  return std::string(status.GetPayload(kKmsErrorPayload).value_or(absl::Cord()));
}

KmsClient::KmsClient(KmsSettings settings, std::shared_ptr<StopSignal> signal)
    : settings_(std::move(settings)),
      instance_(signal),
      http_(settings_.ca_file, std::move(signal)) {}

absl::StatusOr<Credentials> KmsClient::FindSigner() {
  absl::StatusOr<Credentials> found = FindCredentials(settings_);
  expects_keys_ |= found.ok();
  if (expects_keys_ || !absl::IsNotFound(found.status())) return found;
  const std::string reason(found.status().message());
  absl::StatusOr<Credentials> role = instance_.Get();
  if (!role.ok()) return absl::NotFoundError(absl::StrCat(reason, "; ", role.status().message()));
  if (!std::exchange(logged_role_, true)) {
    Log(LogLevel::kInfo, "control.kms_uses_machine_role", {{"reason", reason}});
  }
  return role;
}

absl::StatusOr<json::object> KmsClient::Call(const std::string& action,
                                             const json::object& members) {
  const absl::StatusOr<Credentials> credentials = FindSigner();
  if (!credentials.ok()) return absl::UnavailableError(credentials.status().message());
  HttpRequest request;
  request.method = "POST";
  request.target = "/";
  request.headers = {{"host", settings_.endpoint.substr(settings_.endpoint.find("//") + 2)},
                     {"content-type", "application/x-amz-json-1.1"},
                     {"x-amz-target", "TrentService." + action}};
  request.body = json::serialize(members);
  Sign(*credentials, settings_.region, "kms", SystemClock::Get()->WallMs() / 1'000, &request);
  const absl::StatusOr<HttpResponse> answer = http_.Send(settings_.endpoint, request);
  if (!answer.ok()) return answer.status();
  json::object body = ObjectIn(answer->body);
  if (answer->status == 200 && !body.empty()) return body;
  absl::Status refusal = StatusOf(*answer, body);
  if (KmsErrorOf(refusal) == "ExpiredTokenException") instance_.Discard(*credentials);
  return refusal;
}

}  // namespace openefs::control
