#include "host/membership/host_checks.h"

#include <filesystem>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/host_port.h"
#include "common/return_if_error.h"
#include "common/tls/identity.h"
#include "host/setup/host_address.h"
#include "metadata/state/cluster_table.h"

namespace openefs {
namespace {

// The cluster map takes no data node with a longer one.
constexpr size_t kMaxZoneBytes = 64;

absl::Status CheckZoneName(const std::string& zone) {
  if (zone.size() > kMaxZoneBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("--az: a zone's name has at most ", kMaxZoneBytes, " characters"));
  }
  return tls::ToUri({std::string(metadata::kClusterIdBytes, '\0'), zone, Role::kControl}).status();
}

}  // namespace

absl::StatusOr<HostOptions> CheckHostOptions(HostOptions options,
                                             const std::vector<HostRole>& roles) {
  if (roles.empty()) OPENEFS_RETURN_IF_ERROR(CheckZoneName(options.az));
  if (options.data_dir.empty()) return absl::InvalidArgumentError("--data-dir: it is empty");
  options.data_dir = std::filesystem::absolute(options.data_dir);
  options.address = CanonicalAddress(options.address);
  options.bind = CanonicalAddress(options.bind);
  return options;
}

absl::Status CheckPortsDiffer(const std::vector<HostRole>& roles) {
  const HostRole* const front_end = FindHostRole(roles, Role::kFrontend);
  if (front_end == nullptr || front_end->written) return absl::OkStatus();
  for (const auto& [flag, port] : {std::pair("--nfs-port", front_end->config.nfs_port),
                                   std::pair("--tunnel-port", front_end->config.tunnel_port)}) {
    for (const HostRole& role : roles) {
      const RoleConfig& config = role.config;
      for (const auto* listen :
           {&config.calls_listen, &config.api_listen, &config.metrics_listen}) {
        if (port == 0 || listen->empty() || PortIn(*listen) != absl::StrCat(port)) continue;
        return absl::InvalidArgumentError(
            absl::StrCat(flag, ": ", role.name, " needs port ", port, ", so choose another"));
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace openefs
