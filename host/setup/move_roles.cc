#include "host/setup/move_roles.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/config/members_file.h"
#include "common/config/print_role_config.h"
#include "common/config/replace_keys.h"
#include "common/files.h"
#include "common/host_port.h"
#include "common/return_if_error.h"
#include "common/text_file.h"
#include "host/connection/mount_line.h"
#include "host/setup/floating_addresses.h"
#include "host/setup/root_key_file.h"

namespace openefs {
namespace {

void Rebind(const std::string& from, const std::string& to, RoleConfig& config) {
  for (std::string* listen : {&config.calls_listen, &config.api_listen, &config.metrics_listen}) {
    if (!listen->empty() && HostIn(*listen) == from) *listen = JoinHostPort(to, PortIn(*listen));
  }
  for (std::vector<std::string>* addresses : {&config.nfs_listen, &config.dns_listen}) {
    if (std::ranges::count(*addresses, from) == 0) continue;
    // The wildcard cannot be bound beside other addresses.
    std::erase_if(*addresses, [&](const std::string& each) {
      return each != from && (each == to || IsAnyAddress(to));
    });
    std::ranges::replace(*addresses, from, to);
  }
}

// Any members will do to find the others, so a full list takes no more.
void MergeMembers(const std::vector<MetadataNodeConfig>& members, RoleConfig& config) {
  std::vector<MetadataNodeConfig>& nodes = config.metadata_nodes;
  for (const MetadataNodeConfig& member : members) MergeMember(member, &nodes);
  if (nodes.size() <= kMaxMetadataNodes) return;
  const auto rank = [&](const MetadataNodeConfig& node) {
    return std::pair(config.role == Role::kMetadata && node.id == config.node_id, node.generation);
  };
  std::ranges::stable_sort(nodes, std::greater<>(), rank);
  nodes.resize(kMaxMetadataNodes);
}

RoleConfig MovedConfig(RoleConfig config, const std::string& host_bound, const HostMove& move) {
  const std::string bound = BoundHost(config);
  // An operator has chosen to keep this role private, or to serve it everywhere.
  const bool stays =
      bound != host_bound && (bound == "127.0.0.1" || bound == "::1" || IsAnyAddress(bound));
  // Left out, `host` follows the advertised address. Any other value is the operator's.
  if (config.host == HostIn(config.calls_advertise)) config.host.clear();
  if (!stays) Rebind(bound, move.bind, config);
  const bool is_elsewhere = BoundHost(config) != move.address;
  if (config.role == Role::kMetadata || config.role == Role::kDataNode) {
    config.calls_advertise = JoinHostPort(move.address, PortIn(config.calls_advertise));
  } else {
    config.advertise = is_elsewhere ? move.address : "";
  }
  if (config.calls_advertise == config.calls_listen) config.calls_advertise.clear();
  MergeMembers(move.members, config);
  return config;
}

absl::Status RewriteAddresses(const std::string& path, const RoleConfig& config) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string before, ReadTextFile(path));
  const absl::StatusOr<std::string> after = ReplaceConfigKeys(before, PrintAddressKeys(config));
  if (!after.ok())
    return absl::InvalidArgumentError(absl::StrCat(path, ": ", after.status().message()));
  if (*after != before) OPENEFS_RETURN_IF_ERROR(WriteFileDurably(path, *after));
  return GiveToRoles(path);
}

}  // namespace

// The first role shows what the host has bound so far, so its file is the last to change.
absl::Status MoveRoles(const std::string& config_dir, const std::vector<HostRole>& roles,
                       const HostMove& move) {
  const std::string host_bound = BoundHost(roles.front().config);
  const HostRole* const api = FindHostRole(roles, Role::kControl);
  const auto subnets = api == nullptr ? std::vector<SubnetConfig>() : api->config.subnets;
  for (auto role = roles.rbegin(); role != roles.rend(); ++role) {
    RoleConfig moved = MovedConfig(role->config, host_bound, move);
    moved.mount_target_interface = InterfaceAfterMove(moved, subnets);
    OPENEFS_RETURN_IF_ERROR(RewriteAddresses(ConfigPath(config_dir, role->name), moved));
  }
  return absl::OkStatus();
}

}  // namespace openefs
