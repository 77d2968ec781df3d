// The URLs of S3 buckets. Pure.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace openefs::control {

inline constexpr char kS3Scheme[] = "s3://";

struct S3Url {
  std::string origin;  // http[s]://HOST[:PORT]
  std::string target;  // path and query

  std::string host() const { return origin.substr(origin.find("//") + 2); }
};

struct S3Address {
  std::string endpoint;  // http[s]://HOST[:PORT]
  std::string region;
  std::string bucket;
  std::string prefix;  // empty, or ends with a slash
  bool virtual_host = false;

  // An empty `name` means the bucket itself. `query` is encoded already.
  S3Url UrlOf(const std::string& name, const std::string& query) const;

  // Also changes the endpoint, if that is one of Amazon's. False: the region is invalid or not new.
  bool MoveToRegion(const std::string& new_region);
};

std::string AmazonS3Endpoint(const std::string& region);

// `addressing` is "path", "virtual", or empty for virtual-host names at Amazon only.
// INVALID_ARGUMENT names the malformed part.
absl::StatusOr<S3Address> ParseS3Address(const std::string& url, std::string endpoint,
                                         const std::string& region, const std::string& addressing);

// FAILED_PRECONDITION: the Location header is malformed, names another object, or drops TLS.
absl::StatusOr<S3Url> ResolveS3Redirect(const S3Url& from, const std::string& location);

}  // namespace openefs::control
