// The few calls of the Kubernetes API that the Helm chart's jobs and pods need.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "control/web/http/http_client.h"

namespace openefs {

// Blocking; one thread. Errors have the server's message. NOT_FOUND; ABORTED: the object exists
// already, or has changed since it was read; UNAVAILABLE: no answer within the client's patience.
class KubernetesClient {
 public:
  // With the service account of this process's pod. FAILED_PRECONDITION: it runs in none.
  static absl::StatusOr<std::unique_ptr<KubernetesClient>> InPod(int64_t patience_ms);

  // `account` is the directory with the files `token` and `ca.crt`.
  KubernetesClient(std::string origin, std::string account, std::string own_namespace,
                   int64_t patience_ms);

  const std::string& own_namespace() const { return namespace_; }
  // "/api/v1/namespaces/NAMESPACE/secrets" for "secrets".
  std::string Namespaced(const std::string& resource) const;

  absl::StatusOr<boost::json::value> Get(const std::string& path);
  absl::Status Create(const std::string& collection, const boost::json::value& object);
  absl::Status Replace(const std::string& path, const boost::json::value& object);
  // A JSON merge patch (RFC 7386).
  absl::Status Patch(const std::string& path, const boost::json::value& patch);
  absl::Status Delete(const std::string& path);
  // Reads the collection page by page.
  absl::Status ForEach(const std::string& collection,
                       const std::function<void(const boost::json::value&)>& visit);

 private:
  absl::StatusOr<boost::json::value> Call(const char* method, const std::string& path,
                                          std::string body = "");

  const std::string origin_;
  const std::string account_;
  const std::string namespace_;
  const int64_t patience_ms_;
  control::HttpClient http_;
};

// What a JSON pointer (RFC 6901) leads to. Empty: nothing of that type.
std::string TextAt(const boost::json::value& object, const std::string& pointer);
boost::json::array ItemsAt(const boost::json::value& object, const std::string& pointer);

}  // namespace openefs
