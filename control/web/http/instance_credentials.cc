#include "control/web/http/instance_credentials.h"

#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <cstdlib>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/log.h"
#include "control/web/http/json_text.h"
#include "control/web/http/uri.h"
#include "control/web/http/xml_fields.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

constexpr char kContainers[] = "http://169.254.170.2";
constexpr char kInstances[] = "http://169.254.169.254";
constexpr char kRoles[] = "/latest/meta-data/iam/security-credentials/";
// A request that is signed must arrive before they end.
constexpr int64_t kBeforeEndMs = 5 * 60 * 1'000;
// Between two refreshes of keys that are still valid.
constexpr int64_t kRefreshPauseMs = 10'000;

std::string FromEnvironment(const char* name, const char* otherwise = "") {
  const char* const value = std::getenv(name);
  return value == nullptr || *value == '\0' ? otherwise : value;
}

// What a container proves itself with.
std::string ContainerToken() {
  const std::string file = FromEnvironment("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  if (file.empty()) return FromEnvironment("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  return std::string(absl::StripAsciiWhitespace(ReadSmallFile(file).value_or("")));
}

std::string StsEndpoint() {
  std::string endpoint =
      FromEnvironment("AWS_ENDPOINT_URL_STS", FromEnvironment("AWS_ENDPOINT_URL").c_str());
  if (endpoint.ends_with('/')) endpoint.pop_back();
  if (!endpoint.empty()) return endpoint;
  const std::string region =
      FromEnvironment("AWS_REGION", FromEnvironment("AWS_DEFAULT_REGION", "us-east-1").c_str());
  return absl::StrCat("https://sts.", region, ".amazonaws.com",
                      region.starts_with("cn-") ? ".cn" : "");
}

}  // namespace

InstanceCredentials::InstanceCredentials(std::shared_ptr<StopSignal> signal)
    : http_("", std::move(signal)) {}

absl::StatusOr<Credentials> InstanceCredentials::Get() {
  const Clock& clock = *SystemClock::Get();
  const int64_t left_ms = end_ms_ - clock.WallMs();
  if (left_ms > kBeforeEndMs || (left_ms > 0 && clock.MonotonicMs() < next_refresh_ms_))
    return known_;
  const absl::Status refreshed = Refresh();
  next_refresh_ms_ = clock.MonotonicMs() + kRefreshPauseMs;
  if (refreshed.ok()) return known_;
  if (clock.WallMs() >= end_ms_) {
    return absl::NotFoundError(absl::StrCat("this machine has no IAM role: ", refreshed.message()));
  }
  Log(LogLevel::kWarning, "control.role_not_refreshed", {{"error", refreshed.ToString()}});
  return known_;
}

void InstanceCredentials::Discard(const Credentials& expired) {
  if (expired.access_key == known_.access_key) end_ms_ = 0;
}

absl::Status InstanceCredentials::Refresh() {
  OPENEFS_ASSIGN_OR_RETURN(Temporary found, Fetch());
  absl::Time end;
  const bool is_whole = !found.keys.access_key.empty() && !found.keys.secret.empty() &&
                        absl::ParseTime(absl::RFC3339_full, found.expiration, &end, nullptr);
  if (!is_whole) return absl::NotFoundError("the response has no credentials");
  known_ = std::move(found.keys);
  end_ms_ = absl::ToUnixMillis(end);
  return absl::OkStatus();
}

absl::StatusOr<InstanceCredentials::Temporary> InstanceCredentials::Fetch() {
  const std::string token_file = FromEnvironment("AWS_WEB_IDENTITY_TOKEN_FILE");
  if (!token_file.empty()) return FetchOfWebIdentity(token_file);
  const std::string relative = FromEnvironment("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  const std::string url = relative.empty() ? FromEnvironment("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                                           : kContainers + relative;
  OPENEFS_ASSIGN_OR_RETURN(
      const std::string text,
      url.empty() ? FetchOfInstance() : Ask("GET", url, "authorization", ContainerToken()));
  json::error_code error;
  const json::value value = json::parse(text, error);
  const json::object* const object = error ? nullptr : value.if_object();
  if (object == nullptr) return Temporary();
  return Temporary{{TextIn(*object, "AccessKeyId"), TextIn(*object, "SecretAccessKey"),
                    TextIn(*object, "Token")},
                   TextIn(*object, "Expiration")};
}

// The file is read each time, because the kubelet renews it.
absl::StatusOr<InstanceCredentials::Temporary> InstanceCredentials::FetchOfWebIdentity(
    const std::string& token_file) {
  const std::string role = FromEnvironment("AWS_ROLE_ARN");
  if (role.empty())
    return absl::NotFoundError("AWS_WEB_IDENTITY_TOKEN_FILE is set, but AWS_ROLE_ARN is not");
  OPENEFS_ASSIGN_OR_RETURN(const std::string token, ReadSmallFile(token_file));
  HttpRequest request;
  request.method = "POST";
  request.target = "/";
  request.headers = {{"content-type", "application/x-www-form-urlencoded"}};
  request.body = absl::StrCat(
      "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=", PercentEncode(role),
      "&RoleSessionName=", PercentEncode(FromEnvironment("AWS_ROLE_SESSION_NAME", "openefs")),
      "&WebIdentityToken=", PercentEncode(std::string(absl::StripAsciiWhitespace(token))));
  const std::string endpoint = StsEndpoint();
  OPENEFS_ASSIGN_OR_RETURN(const HttpResponse answer, http_.Send(endpoint, request));
  const XmlFields fields(answer.body);
  if (answer.status != 200) {
    return absl::NotFoundError(absl::StrCat(endpoint, " refuses ", role, " with status ",
                                            answer.status, " ",
                                            fields.First("/ErrorResponse/Error/Code")));
  }
  const auto field = [&fields](const char* name) {
    return fields.First(absl::StrCat(
        "/AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials/", name));
  };
  return Temporary{{field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken")},
                   field("Expiration")};
}

absl::StatusOr<std::string> InstanceCredentials::FetchOfInstance() {
  if (absl::EqualsIgnoreCase(FromEnvironment("AWS_EC2_METADATA_DISABLED"), "true")) {
    return absl::NotFoundError("AWS_EC2_METADATA_DISABLED is true");
  }
  std::string service = FromEnvironment("AWS_EC2_METADATA_SERVICE_ENDPOINT", kInstances);
  if (service.ends_with('/')) service.pop_back();
  const auto token =
      Ask("PUT", service + "/latest/api/token", "x-aws-ec2-metadata-token-ttl-seconds", "60");
  if (!token.ok()) return token;
  const auto ask = [&](const std::string& path) {
    return Ask("GET", service + path, "x-aws-ec2-metadata-token", *token);
  };
  const auto roles = ask(kRoles);
  if (!roles.ok()) return roles;
  return ask(kRoles + roles->substr(0, roles->find('\n')));
}

absl::StatusOr<std::string> InstanceCredentials::Ask(const std::string& method,
                                                     const std::string& url,
                                                     const std::string& field,
                                                     const std::string& value) {
  const size_t path = url.find('/', url.find("//") + 2);
  HttpRequest request;
  request.method = method;
  request.target = path == url.npos ? "/" : url.substr(path);
  if (!value.empty()) request.headers.emplace_back(field, value);
  const auto answer = http_.Send(url.substr(0, path), request);
  if (!answer.ok()) return answer.status();
  if (answer->status != 200) {
    return absl::NotFoundError(absl::StrCat(url, " answers with status ", answer->status));
  }
  return answer->body;
}

}  // namespace openefs::control
