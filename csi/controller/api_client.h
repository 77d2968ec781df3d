// Signed requests to the API servers of a cluster.
#pragma once

#include <atomic>
#include <boost/json/object.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/mutex.h"
#include "control/web/http/http_client.h"
#include "control/web/http/signature.h"

namespace openefs::csi {

struct ApiSettings {
  std::vector<std::string> origins;  // "https://host:port"
  std::string ca_file;               // empty: the system's authorities
  // Called for each request, so that a new key needs no restart.
  std::function<absl::StatusOr<control::Credentials>()> load_key;
};

// Any thread. Calls block.
class ApiClient {
 public:
  explicit ApiClient(ApiSettings settings) : settings_(std::move(settings)) {}

  // Tries each server until one answers, so the request must be idempotent. An error has the API's
  // message, and the code that CSI has for its kind.
  absl::StatusOr<boost::json::object> Call(const char* method, const std::string& target,
                                           const boost::json::object& body = {});

 private:
  absl::StatusOr<control::HttpResponse> Send(const std::string& origin,
                                             const control::Credentials& key,
                                             control::HttpRequest request);

  const ApiSettings settings_;
  std::atomic<size_t> preferred_ = 0;  // the origin that answered last
  Mutex mu_;
  std::vector<std::unique_ptr<control::HttpClient>> idle_ ABSL_GUARDED_BY(mu_);
};

// Whether the API itself gave this error, such as "FileSystemNotFound". An HTTP status does not
// prove that: a proxy also answers 404.
bool IsApiError(const absl::Status& status, std::string_view error_code);

}  // namespace openefs::csi
