#include "server/relay/cluster.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/host_port.h"
#include "common/tls/pem.h"
#include "server/tls/client_certificate.h"

namespace openefs::relay {
namespace {

bool IsDnsName(const std::string& text) {
  const auto fits = [](char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '.' || c == '_';
  };
  return !text.empty() && std::ranges::all_of(text, fits);
}

}  // namespace

std::optional<HostAndPort> ParseFrontEndAddress(const std::string& address) {
  if (IsNumericAddress(address) || IsDnsName(address)) return HostAndPort{address};
  const std::string with_port =
      address.ends_with(']') ? absl::StrCat(address, ":", kUsualTunnelPort) : address;
  const std::string host = HostIn(with_port);
  uint32_t port = 0;
  const bool has_port =
      absl::SimpleAtoi(PortIn(with_port), &port) && port > 0 && port <= UINT16_MAX;
  if (!has_port || !(IsNumericAddress(host) || IsDnsName(host))) return std::nullopt;
  return HostAndPort{host, static_cast<uint16_t>(port)};
}

absl::Status Validate(const Cluster& cluster) {
  if (cluster.front_ends.empty()) return absl::InvalidArgumentError("no front-end is named");
  for (const FrontEnd& front_end : cluster.front_ends) {
    if (ParseFrontEndAddress(front_end.address)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("the front-end \"", front_end.address, "\" is not HOST or HOST:PORT"));
  }
  if (!IsDnsName(cluster.region)) {
    return absl::InvalidArgumentError(absl::StrCat("\"", cluster.region, "\" is not a region"));
  }
  if (!cluster.server_name.empty() && !IsDnsName(cluster.server_name)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the server name \"", cluster.server_name, "\" is not a DNS name"));
  }
  if (tls::ReadCertificates(cluster.ca).empty()) {
    return absl::InvalidArgumentError("the CA is not a PEM certificate, as `openefs fs ca` prints");
  }
  if (!tls::IsAccessKey(cluster.access_key_id) || cluster.secret_access_key.empty()) {
    return absl::InvalidArgumentError(
        "the access key needs an id of letters and digits, and a secret");
  }
  return absl::OkStatus();
}

absl::Status Validate(const Target& target) {
  if (!tls::IsId(target.file_system, "fs-")) {
    return absl::InvalidArgumentError(absl::StrCat(
        "\"", target.file_system, "\" is not a file system's id, such as fs-0123456789abcdef0"));
  }
  if (target.access_point.empty() || tls::IsId(target.access_point, "fsap-")) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "\"", target.access_point, "\" is not an access point's id, such as fsap-0123456789abcdef0"));
}

}  // namespace openefs::relay
