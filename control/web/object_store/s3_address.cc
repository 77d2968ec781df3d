#include "control/web/object_store/s3_address.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "control/web/http/uri.h"

namespace openefs::control {
namespace {

constexpr size_t kMaxBucketLabelBytes = 63;

bool IsAlphanumericOr(const std::string& text, std::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [others](char c) {
    return absl::ascii_isalnum(c) || others.find(c) != others.npos;
  });
}

bool IsHttpOrigin(const std::string& text) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits("://", 1));
  return (parts.first == "https" || parts.first == "http") &&
         IsAlphanumericOr(parts.second, "-._:[]");
}

bool IsAmazonS3(const std::string& endpoint) {
  return (endpoint.starts_with("https://s3.") || endpoint.starts_with("https://s3-")) &&
         (endpoint.ends_with(".amazonaws.com") || endpoint.ends_with(".amazonaws.com.cn"));
}

// A name with dots would not match Amazon's wildcard certificate.
bool FitsInHostName(const std::string& bucket) {
  return IsAlphanumericOr(bucket, "-") && bucket.size() <= kMaxBucketLabelBytes &&
         std::ranges::none_of(bucket, absl::ascii_isupper);
}

bool HasNumericHost(const std::string& endpoint) {
  const std::string host = S3Url{endpoint, ""}.host();
  return host.starts_with('[') || host.find_first_not_of("0123456789.:") == host.npos;
}

// Without its query, a request for a retention or a version would be one for the object itself.
bool KeepsQuery(const S3Url& from, const S3Url& to) {
  const Pairs kept = ParsePairs(QueryOf(to.target)).value_or(Pairs());
  return std::ranges::all_of(
      ParsePairs(QueryOf(from.target)).value_or(Pairs()),
      [&kept](const auto& pair) { return std::ranges::count(kept, pair) > 0; });
}

}  // namespace

S3Url S3Address::UrlOf(const std::string& name, const std::string& query) const {
  S3Url url{endpoint, virtual_host ? "" : "/" + bucket};
  if (virtual_host) url.origin.insert(endpoint.find("//") + 2, bucket + ".");
  if (!name.empty()) url.target += "/" + PercentEncode(prefix + name, "/");
  if (url.target.empty()) url.target = "/";
  if (!query.empty()) url.target += "?" + query;
  return url;
}

bool S3Address::MoveToRegion(const std::string& new_region) {
  if (new_region == region || !IsAlphanumericOr(new_region, "-_")) return false;
  if (endpoint == "https://s3.amazonaws.com") {
    endpoint = AmazonS3Endpoint(new_region);
  } else if (IsAmazonS3(endpoint)) {
    endpoint = absl::StrReplaceAll(
        endpoint, {{"." + region + ".amazonaws.", "." + new_region + ".amazonaws."}});
  }
  region = new_region;
  return true;
}

std::string AmazonS3Endpoint(const std::string& region) {
  return absl::StrCat("https://s3.", region, ".amazonaws.com",
                      region.starts_with("cn-") ? ".cn" : "");
}

absl::StatusOr<S3Address> ParseS3Address(const std::string& url, std::string endpoint,
                                         const std::string& region, const std::string& addressing) {
  const std::vector<std::string> parts = absl::StrSplit(url, '/', absl::SkipEmpty());
  const auto needs_no_escaping = [](const std::string& part) {
    return IsAlphanumericOr(part, "-._") && part != "." && part != "..";
  };
  if (!url.starts_with(kS3Scheme) || parts.size() < 2 ||
      !std::all_of(parts.begin() + 1, parts.end(), needs_no_escaping)) {
    return absl::InvalidArgumentError(
        url + ": expected s3://BUCKET[/PREFIX], with letters, digits and - . _ / only");
  }
  if (!IsAlphanumericOr(region, "-._"))
    return absl::InvalidArgumentError("invalid region: " + region);
  if (endpoint.ends_with('/')) endpoint.pop_back();
  if (!IsHttpOrigin(endpoint))
    return absl::InvalidArgumentError(endpoint + ": expected the endpoint as https://HOST[:PORT]");
  if (!HasUsablePort(endpoint))
    return absl::InvalidArgumentError(endpoint + ": expected a port from 1 to 65535");
  S3Address address{endpoint, region, parts[1], ""};
  for (size_t i = 2; i < parts.size(); ++i) address.prefix += parts[i] + "/";
  address.virtual_host = addressing.empty() ? IsAmazonS3(endpoint) && FitsInHostName(address.bucket)
                                            : addressing == "virtual";
  if (address.virtual_host && HasNumericHost(endpoint))
    return absl::InvalidArgumentError(endpoint + ": virtual-host addressing needs a host name");
  return address;
}

absl::StatusOr<S3Url> ResolveS3Redirect(const S3Url& from, const std::string& location) {
  const std::string absolute = location.starts_with('/') ? from.origin + location : location;
  const size_t path = absolute.find('/', std::string_view("https://").size());
  S3Url to{absolute.substr(0, path), path == absolute.npos ? "" : absolute.substr(path)};
  // A write to any other path could report success without storing the object.
  const std::string_view from_path = PathOf(from.target);
  const std::string_view to_path = PathOf(to.target);
  const bool same_object =
      !to_path.empty() && (from_path.ends_with(to_path) || to_path.ends_with(from_path));
  if (!IsHttpOrigin(to.origin) || !same_object || !KeepsQuery(from, to) ||
      !std::ranges::all_of(to.target, absl::ascii_isgraph))
    return absl::FailedPreconditionError(
        "refused a redirect to an invalid or unrelated URL: check the endpoint");
  if (from.origin.starts_with("https:") && !to.origin.starts_with("https:"))
    return absl::FailedPreconditionError("refused a redirect from HTTPS to HTTP");
  return to;
}

}  // namespace openefs::control
