#include "host/kubernetes/api_client.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstdlib>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/host_port.h"

namespace openefs {
namespace {

constexpr char kServiceAccountDirectory[] = "/var/run/secrets/kubernetes.io/serviceaccount";
constexpr int64_t kKubernetesCallMs = 10'000;
constexpr int64_t kKubernetesRetryMs = 1'000;
// An object has at most 1.5 MiB, so that a page always fits.
constexpr int kKubernetesPageItems = 40;
constexpr size_t kMaxKubernetesReplyBytes = size_t{64} << 20;

absl::StatusOr<std::string> ReadServiceAccount(const std::string& account, const char* name) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(absl::StrCat(account, "/", name)));
  return std::string(absl::StripAsciiWhitespace(text));
}

absl::StatusOr<boost::json::value> ParseKubernetesReply(const control::HttpResponse& reply) {
  boost::json::error_code error;
  boost::json::value body = boost::json::parse(reply.body, error);
  if (reply.status / 100 == 2 && !error) return body;
  const std::string told = TextAt(body, "/message");
  const std::string why = told.empty() ? absl::StrCat("HTTP status ", reply.status) : told;
  if (reply.status == 404) return absl::NotFoundError(why);
  if (reply.status == 409) return absl::AbortedError(why);
  if (reply.status == 429 || reply.status >= 500) return absl::UnavailableError(why);
  return absl::FailedPreconditionError("Kubernetes refuses: " + why);
}

}  // namespace

absl::StatusOr<std::unique_ptr<KubernetesClient>> KubernetesClient::InPod(int64_t patience_ms) {
  const char* const host = std::getenv("KUBERNETES_SERVICE_HOST");
  const char* const port = std::getenv("KUBERNETES_SERVICE_PORT");
  const absl::StatusOr<std::string> own_namespace =
      ReadServiceAccount(kServiceAccountDirectory, "namespace");
  if (host == nullptr || port == nullptr || !own_namespace.ok()) {
    return absl::FailedPreconditionError(
        "this command runs in a pod of the Helm chart: see docs/users/kubernetes.md");
  }
  return std::make_unique<KubernetesClient>("https://" + JoinHostPort(host, port),
                                            kServiceAccountDirectory, *own_namespace, patience_ms);
}

KubernetesClient::KubernetesClient(std::string origin, std::string account,
                                   std::string own_namespace, int64_t patience_ms)
    : origin_(std::move(origin)),
      account_(std::move(account)),
      namespace_(std::move(own_namespace)),
      patience_ms_(patience_ms),
      http_(account_ + "/ca.crt", std::make_shared<StopSignal>(),
            {.timeout_ms = kKubernetesCallMs, .max_response_bytes = kMaxKubernetesReplyBytes}) {}

std::string KubernetesClient::Namespaced(const std::string& resource) const {
  return absl::StrCat("/api/v1/namespaces/", namespace_, "/", resource);
}

absl::StatusOr<boost::json::value> KubernetesClient::Get(const std::string& path) {
  return Call("GET", path);
}

absl::Status KubernetesClient::Create(const std::string& collection,
                                      const boost::json::value& object) {
  return Call("POST", collection, boost::json::serialize(object)).status();
}

absl::Status KubernetesClient::Replace(const std::string& path, const boost::json::value& object) {
  return Call("PUT", path, boost::json::serialize(object)).status();
}

absl::Status KubernetesClient::Patch(const std::string& path, const boost::json::value& patch) {
  return Call("PATCH", path, boost::json::serialize(patch)).status();
}

absl::Status KubernetesClient::Delete(const std::string& path) {
  return Call("DELETE", path).status();
}

absl::Status KubernetesClient::ForEach(
    const std::string& collection, const std::function<void(const boost::json::value&)>& visit) {
  std::string next;  // in URL-safe base64
  do {
    OPENEFS_ASSIGN_OR_RETURN(
        const boost::json::value page,
        Get(absl::StrCat(collection, "?limit=", kKubernetesPageItems, "&continue=", next)));
    for (const boost::json::value& item : ItemsAt(page, "/items")) visit(item);
    next = TextAt(page, "/metadata/continue");
  } while (!next.empty());
  return absl::OkStatus();
}

absl::StatusOr<boost::json::value> KubernetesClient::Call(const char* method,
                                                          const std::string& path,
                                                          std::string body) {
  // Kubelet replaces the token before it expires.
  OPENEFS_ASSIGN_OR_RETURN(const std::string token, ReadServiceAccount(account_, "token"));
  control::HttpRequest request;
  request.method = method;
  request.target = path;
  request.headers = {{"authorization", "Bearer " + token},
                     {"content-type", request.method == "PATCH" ? "application/merge-patch+json"
                                                                : "application/json"}};
  request.body = std::move(body);
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + patience_ms_;
  while (true) {
    const absl::StatusOr<control::HttpResponse> reply = http_.Send(origin_, request);
    absl::StatusOr<boost::json::value> result = absl::UnavailableError(reply.status().message());
    if (reply.ok()) result = ParseKubernetesReply(*reply);
    if (!absl::IsUnavailable(result.status())) return result;
    if (SystemClock::Get()->MonotonicMs() >= deadline_ms) {
      return absl::UnavailableError(
          absl::StrCat("the Kubernetes API does not answer: ", result.status().message()));
    }
    StopSignal().Sleep(kKubernetesRetryMs);
  }
}

std::string TextAt(const boost::json::value& object, const std::string& pointer) {
  boost::json::error_code missing;
  const boost::json::value* const found = object.find_pointer(pointer, missing);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : "";
}

boost::json::array ItemsAt(const boost::json::value& object, const std::string& pointer) {
  boost::json::error_code missing;
  const boost::json::value* const found = object.find_pointer(pointer, missing);
  return found != nullptr && found->is_array() ? found->get_array() : boost::json::array();
}

}  // namespace openefs
