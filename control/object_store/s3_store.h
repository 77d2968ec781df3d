// An object store in an S3 bucket, addressed path-style. The server must be strongly consistent.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "common/stop_signal.h"
#include "control/http/signature.h"
#include "control/object_store/object_store.h"

namespace openefs::control {

inline constexpr char kS3Scheme[] = "s3://";

struct S3Options {
  std::string url;       // s3://BUCKET[/PREFIX]
  std::string endpoint;  // http[s]://HOST[:PORT]
  std::string region;
  std::optional<Credentials> credentials;  // none: the role of this machine or container
  std::string ca_pem = {};
  int64_t first_backoff_ms = 200;  // doubles with each retry
};

// INVALID_ARGUMENT names a malformed option. Sends no request.
absl::StatusOr<std::unique_ptr<ObjectStore>> MakeS3Store(S3Options options,
                                                         std::shared_ptr<StopSignal> signal);

}  // namespace openefs::control
