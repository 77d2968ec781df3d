#include "host/membership/init_plan.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/crypto/root_key.h"
#include "common/return_if_error.h"
#include "control/core/resources/added_subnets.h"
#include "control/core/resources/client_networks.h"
#include "host/membership/host_checks.h"
#include "host/setup/addresses.h"
#include "host/setup/floating_addresses.h"
#include "host/setup/host_address.h"
#include "host/setup/host_mirror.h"
#include "host/setup/preflight.h"
#include "host/setup/root_key_file.h"
#include "host/setup/unused_flags.h"
#include "metadata/state/cluster_table.h"

namespace openefs {
namespace {

// A host that has left a cluster still has its root key. Whoever joined the new cluster would get
// that, and could read the disks of the old one and sign its certificates.
absl::Status CheckMayBegin(const InitOptions& options) {
  if (!Wants(options.host, Role::kMetadata)) {
    return absl::InvalidArgumentError("the first host needs a metadata node: add it to --roles");
  }
  const std::string key = RootKeyPath(options.host.config_dir);
  std::error_code ignored;  // writing the key tells what is wrong
  if (options.keep_root_key || !std::filesystem::exists(key, ignored)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(key,
                   " already exists and may belong to another cluster: move it away, or pass "
                   "--keep-root-key to use it"));
}

// Done again, it goes on with what is there; but only here, where the cluster began.
absl::Status CheckBeganHere(const InitOptions& options, const std::vector<HostRole>& roles) {
  if (roles.empty()) return CheckMayBegin(options);
  const HostRole* metadata = FindHostRole(roles, Role::kMetadata);
  if (metadata != nullptr && metadata->config.metadata_nodes.size() == 1) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "this host is part of a cluster already; `openefs cluster token create` prints a token for "
      "others, `openefs cluster leave` takes this one out");
}

// Once others may have joined, ids and certificates come from the cluster alone.
absl::Status CheckNewRoles(const std::vector<HostRole>& roles) {
  const HostRole* metadata = FindHostRole(roles, Role::kMetadata);
  const bool served = metadata != nullptr && metadata->config.joins;
  for (const HostRole& role : roles) {
    if (role.written || !served) continue;
    return absl::FailedPreconditionError(
        absl::StrCat(role.name,
                     " would be new, and the cluster serves already: `openefs cluster token "
                     "create` prints a token, and `openefs cluster join` adds disks and "
                     "roles, on this host as on others"));
  }
  return absl::OkStatus();
}

absl::Status CheckHasAllRoles(const std::vector<HostRole>& roles) {
  for (const Role role : {Role::kDataNode, Role::kControl, Role::kFrontend}) {
    if (FindHostRole(roles, role) != nullptr) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("a single host needs all roles: add ", RoleName(role), " to --roles"));
  }
  const auto takes_standard = [](const HostRole& role) {
    const auto& classes = role.config.storage_classes;
    return role.config.role == Role::kDataNode &&
           (classes.empty() || std::ranges::count(classes, "standard") > 0);
  };
  if (std::ranges::any_of(roles, takes_standard)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "a single host needs a disk for new files: add standard to --class");
}

absl::Status CheckClusterOptions(const InitOptions& options) {
  if (options.region.empty()) return absl::InvalidArgumentError("--region: it is empty");
  OPENEFS_RETURN_IF_ERROR(control::CheckClientNetworks(options.client_networks));
  return control::CheckNewSubnets({}, AsZoneSubnets(options.subnets));
}

absl::Status CheckInitFlagsApply(const InitOptions& options, const std::vector<HostRole>& roles,
                                 Remarks& remarks) {
  absl::Status status = CheckHostFlagsApply(options.host, roles, remarks);
  if (FindHostRole(roles, Role::kMetadata)->written) {
    status.Update(CheckFlagApplies(
        options.host, roles, "--lease-seconds", "lease_seconds", [&](const RoleConfig& config) {
          return config.role == Role::kMetadata && config.lease_seconds == options.lease_seconds;
        }));
  }
  if (const HostRole* api = FindHostRole(roles, Role::kControl); api != nullptr && api->written) {
    status.Update(CheckFlagApplies(
        options.host, {*api}, "--region", "region",
        [&](const RoleConfig& config) { return config.region == options.region; }));
  }
  return status;
}

// A repetition may leave out flags. The roles that it adds must agree with the others all the same.
void KeepSettledOptions(const std::vector<HostRole>& roles, InitOptions* options) {
  for (const HostRole& role : roles) {
    if (!role.written) continue;
    if (role.config.role == Role::kMetadata) options->lease_seconds = role.config.lease_seconds;
    if (role.config.role == Role::kControl) options->region = role.config.region;
  }
}

// What all roles of the host must know alike.
struct FirstHost {
  std::string cluster_id;
  MetadataNodeConfig metadata;
};

void CompleteNewRoles(const InitOptions& options, const FirstHost& first,
                      std::vector<HostRole>* roles) {
  const std::string mirror_dir = options.hosts == 1 ? ChooseMirrorDirectory(*roles) : "";
  NodeId data_nodes = 0;
  for (const HostRole& role : *roles) {
    if (role.config.role == Role::kDataNode) data_nodes = std::max(data_nodes, role.config.node_id);
  }
  for (HostRole& role : *roles) {
    if (role.written) continue;
    RoleConfig& config = role.config;
    config.cluster_id = first.cluster_id;
    config.metadata_nodes = {first.metadata};
    config.lease_seconds = options.lease_seconds;
    config.region = options.region;
    if (NeedsRootKey(config.role)) config.root_key_file = RootKeyPath(options.host.config_dir);
    if (config.node_id == 0)
      config.node_id = config.role == Role::kDataNode ? ++data_nodes : first.metadata.id;
    if (config.role == Role::kMetadata) config.mirror_dir = mirror_dir;
    if (config.role == Role::kControl) config.subnets = options.subnets;
    if (config.role == Role::kFrontend) {
      config.mount_target_interface =
          ChooseFloatingInterface(options.host, config, !options.subnets.empty());
    }
  }
}

absl::Status AddAndCheckRoles(const InitOptions& options, const std::string& address,
                              std::vector<HostRole>* roles, Remarks& remarks) {
  OPENEFS_RETURN_IF_ERROR(AddMetadataRole(options.host, address, roles));
  OPENEFS_RETURN_IF_ERROR(AddMissingRoles(options.host, address, roles));
  OPENEFS_RETURN_IF_ERROR(
      CheckOutsideSubnets(address, BoundHost(roles->front().config), options.subnets, remarks));
  OPENEFS_RETURN_IF_ERROR(CheckNewRoles(*roles));
  if (options.hosts == 1) OPENEFS_RETURN_IF_ERROR(CheckHasAllRoles(*roles));
  OPENEFS_RETURN_IF_ERROR(CheckInitFlagsApply(options, *roles, remarks));
  OPENEFS_RETURN_IF_ERROR(CheckPortsDiffer(*roles));
  OPENEFS_RETURN_IF_ERROR(CheckHostIsFit(options.host, *roles));
  WarnOfDoubtfulDisks(options.host, *roles, remarks);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<InitPlan> PlanInit(InitOptions options, std::vector<HostRole> roles,
                                  RandomSource& random, Remarks& remarks) {
  OPENEFS_RETURN_IF_ERROR(CheckBeganHere(options, roles));
  OPENEFS_ASSIGN_OR_RETURN(options.host, CheckHostOptions(options.host, roles));
  OPENEFS_RETURN_IF_ERROR(CheckClusterOptions(options));
  options.host.adopts = options.keep_root_key && options.hosts == 1;
  OPENEFS_ASSIGN_OR_RETURN(const std::string address,
                           ChooseHostAddress(options.host, roles, /*peer=*/"", remarks));
  FirstHost first;
  if (roles.empty()) {
    first = {random.Bytes(metadata::kClusterIdBytes),
             {1, options.host.az, HostPort(address, kMetadataPort)}};
  } else {
    first = {roles.front().config.cluster_id, roles.front().config.metadata_nodes.front()};
  }
  OPENEFS_RETURN_IF_ERROR(AddAndCheckRoles(options, address, &roles, remarks));
  OPENEFS_ASSIGN_OR_RETURN(EarlierHost earlier, RecognizeDisks(options.host, &roles));
  if (!earlier.cluster_id.empty()) first.cluster_id = earlier.cluster_id;
  KeepSettledOptions(roles, &options);
  CompleteNewRoles(options, first, &roles);
  if (const HostRole* const front_end = FindHostRole(roles, Role::kFrontend))
    WarnOfUnreachableRange(front_end->config, options.subnets, remarks);
  return InitPlan{std::move(options), std::move(roles), std::move(earlier)};
}

std::vector<control::ZoneSubnet> AsZoneSubnets(const std::vector<SubnetConfig>& subnets) {
  std::vector<control::ZoneSubnet> ranges;
  ranges.reserve(subnets.size());
  for (const SubnetConfig& subnet : subnets) ranges.push_back({subnet.az, subnet.cidr});
  return ranges;
}

std::vector<control::ZoneSubnet> RangesToAdd(const std::vector<SubnetConfig>& wanted,
                                             const control::Network& network,
                                             const HostRole* control_node) {
  std::vector<control::ZoneSubnet> ranges = AsZoneSubnets(wanted);
  if (control_node == nullptr) return ranges;
  std::erase_if(ranges, [&](const control::ZoneSubnet& range) {
    const control::Subnet* const present = control::SubnetIn(network, range.zone);
    if (present != nullptr && control::RangeOf(*present, FamilyOf(range.cidr)) != range.cidr)
      return false;
    return std::ranges::any_of(control_node->config.subnets, [&](const SubnetConfig& configured) {
      return configured.az == range.zone && configured.cidr == range.cidr;
    });
  });
  return ranges;
}

}  // namespace openefs
