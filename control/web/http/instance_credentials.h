// The credentials that AWS gives to a machine or container for its role, so that nobody has to
// write any down.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "common/stop_signal.h"
#include "control/web/http/http_client.h"
#include "control/web/http/signature.h"

namespace openefs::control {

// One thread at a time.
class InstanceCredentials {
 public:
  explicit InstanceCredentials(std::shared_ptr<StopSignal> signal);

  // In the order of AWS's SDKs: from STS for the token in AWS_WEB_IDENTITY_TOKEN_FILE, from where
  // AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or _FULL_URI says, or from the metadata service of EC2
  // (version 2, AWS_EC2_METADATA_SERVICE_ENDPOINT). Asked again shortly before they end; while that
  // fails, they stay in use. NOT_FOUND: nobody gives any here. May block for some seconds.
  absl::StatusOr<Credentials> Get();

  // A service has called these expired, which this host's clock need not show.
  void Discard(const Credentials& expired);

 private:
  struct Temporary {
    Credentials keys;
    std::string expiration;
  };

  absl::Status Refresh();
  absl::StatusOr<Temporary> Fetch();
  absl::StatusOr<Temporary> FetchOfWebIdentity(const std::string& token_file);
  absl::StatusOr<std::string> FetchOfInstance();
  absl::StatusOr<std::string> Ask(const std::string& method, const std::string& url,
                                  const std::string& field, const std::string& value);

  HttpClient http_;
  Credentials known_;
  int64_t end_ms_ = 0;           // of them: Unix time
  int64_t next_refresh_ms_ = 0;  // monotonic
};

}  // namespace openefs::control
