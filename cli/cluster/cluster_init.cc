// `openefs cluster init`: begins a cluster on its first host, which does everything that a host
// can. It prints the line that makes another host part of it, or with `--hosts 1` how to mount.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/cluster/client_networks.h"
#include "cli/cluster/first_mount.h"
#include "cli/cluster/issue_token.h"
#include "cli/cluster/next_steps.h"
#include "host/setup/zone_range_change.h"
#include "cli/input/command.h"
#include "cli/input/host_flags.h"
#include "cli/input/utf8_option.h"
#include "cli/input/zone_ranges.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "common/assign_or_return.h"
#include "common/crypto/root_key.h"
#include "common/files.h"
#include "common/host_port.h"
#include "common/log.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/cluster/enrolment/join_tokens.h"
#include "control/cluster/membership/metadata_places.h"
#include "control/core/records/cluster_settings.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/client_networks.h"
#include "control/core/resources/network.h"
#include "control/file_systems/provisioning/bootstrap.h"
#include "control/file_systems/provisioning/first_file_system.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/role_certificate.h"
#include "host/setup/addresses.h"
#include "host/setup/earlier_host.h"
#include "host/setup/file_owners.h"
#include "host/setup/floating_addresses.h"
#include "host/setup/host_address.h"
#include "host/setup/host_mirror.h"
#include "host/setup/host_options.h"
#include "host/setup/host_roles.h"
#include "host/setup/preflight.h"
#include "host/setup/root_key_file.h"
#include "host/setup/start_roles.h"
#include "host/setup/unused_flags.h"
#include "host/stores/store_directory.h"

namespace openefs::cli {
namespace {

constexpr size_t kClusterIdBytes = 16;
constexpr int64_t kHourMs = 3'600'000;

struct InitOptions {
  HostOptions host;
  std::vector<std::string> subnets;  // "az-a=10.0.1.128/25"
  std::vector<std::string> client_networks;
  std::string region = RoleConfig().region;
  uint32_t hosts = control::kFewestHosts;
  int64_t lease_seconds = 60;
  int64_t token_hours = 24;
  bool keep_root_key = false;
};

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

// If this host loses its disks it must not begin another cluster of the same name, to which the
// others would listen: from now on its metadata node is one that joins.
absl::Status EndBeginning(const InitOptions& options, HostRole metadata) {
  if (metadata.config.joins) return absl::OkStatus();
  metadata.config.joins = true;
  return WriteHostRole(options.host, &metadata);
}

// What all roles of the host must know alike.
struct FirstHost {
  std::string cluster_id;
  MetadataNodeConfig metadata;
  std::vector<SubnetConfig> subnets;
  std::string root_key_file;
  std::string mirror_dir;
};

void Complete(const InitOptions& options, const FirstHost& first, HostRole* role,
              NodeId* data_nodes) {
  RoleConfig& config = role->config;
  config.cluster_id = first.cluster_id;
  config.metadata_nodes = {first.metadata};
  config.lease_seconds = options.lease_seconds;
  config.region = options.region;
  if (NeedsRootKey(config.role)) config.root_key_file = first.root_key_file;
  if (config.node_id == 0)
    config.node_id = config.role == Role::kDataNode ? ++*data_nodes : first.metadata.id;
  if (config.role == Role::kMetadata) config.mirror_dir = first.mirror_dir;
  if (config.role == Role::kControl) config.subnets = first.subnets;
  if (config.role == Role::kFrontend) {
    config.mount_target_interface =
        ChooseFloatingInterface(options.host, config, !first.subnets.empty());
  }
}

absl::Status WriteRoles(const InitOptions& options, const FirstHost& first,
                        std::vector<HostRole>* roles) {
  NodeId data_nodes = 0;
  for (const HostRole& role : *roles) {
    if (role.written && role.config.role == Role::kDataNode) {
      data_nodes = std::max(data_nodes, role.config.node_id);
    }
  }
  for (HostRole& role : *roles) {
    if (role.written) continue;
    Complete(options, first, &role, &data_nodes);
    const absl::Status certified = MakeFirstCertificates(
        first.root_key_file, ConfigPath(options.host.config_dir, role.name), &role.config);
    if (!certified.ok()) return certified;
    if (absl::Status written = WriteHostRole(options.host, &role); !written.ok()) return written;
  }
  return absl::OkStatus();
}

absl::Status CheckInitFlagsApply(const InitOptions& options, const std::vector<HostRole>& roles) {
  absl::Status status = CheckHostFlagsApply(options.host, roles, Terminal());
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

absl::Status RunPreflight(const InitOptions& options, const FirstHost& first,
                          const std::vector<HostRole>& roles) {
  OPENEFS_RETURN_IF_ERROR(CheckHostIsFit(options.host, roles));
  WarnOfDoubtfulDisks(options.host, roles, Terminal());
  if (const HostRole* const found = FindHostRole(roles, Role::kFrontend)) {
    HostRole planned = *found;
    if (!planned.written) Complete(options, first, &planned, /*data_nodes=*/nullptr);
    WarnOfUnreachableRange(planned.config, first.subnets, Terminal());
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<HostRole>> PrepareHost(const InitOptions& options) {
  absl::StatusOr<std::vector<HostRole>> roles = ReadHostRoles(options.host.config_dir);
  if (!roles.ok()) return roles.status();
  if (absl::Status here = CheckBeganHere(options, *roles); !here.ok()) return here;
  FirstHost first;
  const absl::StatusOr<std::vector<SubnetConfig>> subnets = ParseZoneRanges(options.subnets);
  if (!subnets.ok()) return subnets.status();
  first.subnets = *subnets;
  const absl::StatusOr<std::string> chosen =
      ChooseHostAddress(options.host, *roles, /*peer=*/"", Terminal());
  if (!chosen.ok()) return chosen.status();
  const std::string& address = *chosen;
  if (!roles->empty()) {
    first.cluster_id = roles->front().config.cluster_id;
    first.metadata = roles->front().config.metadata_nodes.front();
  } else {
    first.cluster_id = SystemRandom::Get()->Bytes(kClusterIdBytes);
    first.metadata = {1, options.host.az, HostPort(address, kMetadataPort)};
  }
  if (absl::Status added = AddMetadataRole(options.host, address, &*roles); !added.ok()) {
    return added;
  }
  if (absl::Status added = AddMissingRoles(options.host, address, &*roles); !added.ok()) {
    return added;
  }
  OPENEFS_RETURN_IF_ERROR(
      CheckOutsideSubnets(address, BoundHost(roles->front().config), first.subnets, Terminal()));
  if (absl::Status may = CheckNewRoles(*roles); !may.ok()) return may;
  if (options.hosts == 1) OPENEFS_RETURN_IF_ERROR(CheckHasAllRoles(*roles));
  if (absl::Status apply = CheckInitFlagsApply(options, *roles); !apply.ok()) return apply;
  OPENEFS_RETURN_IF_ERROR(RunPreflight(options, first, *roles));
  OPENEFS_ASSIGN_OR_RETURN(const EarlierHost earlier, RecognizeDisks(options.host, &*roles));
  if (!earlier.cluster_id.empty()) {
    first.cluster_id = earlier.cluster_id;
    OPENEFS_RETURN_IF_ERROR(GiveDisksToRoles(*roles));
  }
  if (options.hosts == 1) first.mirror_dir = ChooseMirrorDirectory(*roles);
  const absl::StatusOr<std::string> key = MakeRootKeyForRoles(options.host.config_dir);
  if (!key.ok()) return key.status();
  first.root_key_file = *key;
  if (absl::Status written = WriteRoles(options, first, &*roles); !written.ok()) return written;
  if (earlier.lacks_metadata) {
    return absl::FailedPreconditionError(
        "the configuration is written, but only the mirror has the metadata: run `openefs cluster "
        "recover`, and then repeat this command");
  }
  return roles;
}

// The control nodes publish the network too, and their configurations may say more than this
// command.
absl::Status SetUpNetwork(const InitOptions& options, const RoleConfig& config,
                          metadata::MetadataClient& client) {
  metadata::RecordStore records(&client);
  const absl::StatusOr<std::vector<SubnetConfig>> subnets = ParseZoneRanges(options.subnets);
  std::vector<control::ZoneSubnet> ranges;
  for (const SubnetConfig& subnet : *subnets) ranges.push_back({subnet.az, subnet.cidr});
  absl::StatusOr<control::Network> network = control::ReadNetwork(records);
  if (absl::IsNotFound(network.status())) {
    network =
        control::MakeNetwork(config.cluster_id, options.region, ranges, options.host.nfs_port);
    if (auto published = control::PublishNetwork(records, *network); !published.ok())
      return published;
  }
  if (!network.ok()) return network.status();
  if (options.host.given_flags.contains("--region") && network->region != options.region) {
    return absl::FailedPreconditionError("--region: the cluster is already in " + network->region);
  }
  const absl::StatusOr<std::vector<HostRole>> roles = ReadHostRoles(options.host.config_dir);
  if (!roles.ok()) return roles.status();
  if (const HostRole* api = FindHostRole(*roles, Role::kControl)) {
    std::erase_if(ranges, [&](const control::ZoneSubnet& range) {
      const control::Subnet* const present = control::SubnetIn(*network, range.zone);
      if (present != nullptr && control::RangeOf(*present, FamilyOf(range.cidr)) != range.cidr)
        return false;
      return std::ranges::any_of(api->config.subnets, [&](const SubnetConfig& configured) {
        return configured.az == range.zone && configured.cidr == range.cidr;
      });
    });
  }
  if (ranges.empty()) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(ChangeZoneRanges(client, {.subnets = ranges, .replaces = true}));
  return config.joins ? ReportZonesWithoutHolder(client, ranges, Terminal()) : absl::OkStatus();
}

// What the cluster must know before anybody joins.
absl::Status SetUpCluster(const InitOptions& options, const RoleConfig& config,
                          metadata::MetadataClient& client) {
  OPENEFS_RETURN_IF_ERROR(control::FormatCluster(client, config.cluster_id));
  OPENEFS_RETURN_IF_ERROR(control::SetDefaultsOfNewCluster(client));
  metadata::RecordStore records(&client);
  if (!options.client_networks.empty())
    OPENEFS_RETURN_IF_ERROR(control::DecideOrFail(records, [&](control::Draft& draft) {
      return control::SetClientNetworks(draft, options.client_networks);
    }));
  const std::string& address = config.metadata_nodes.front().address;
  OPENEFS_RETURN_IF_ERROR(control::TakeMetadataPlace(records, config.az, address, {}).status());
  if (options.hosts > 1) OPENEFS_RETURN_IF_ERROR(control::AwaitHosts(records, options.hosts));
  return SetUpNetwork(options, config, client);
}

// All disks have registered by now, so the first placement groups use them all.
absl::Status ServeAlone(const InitOptions& options, const std::vector<HostRole>& roles,
                        metadata::MetadataClient& client) {
  metadata::RecordStore records(&client);
  OPENEFS_ASSIGN_OR_RETURN(const uint32_t awaited, control::AwaitedHosts(records));
  if (awaited > 1) {
    const std::string config = SpeakerConfig(options.host.config_dir, roles.front());
    OPENEFS_ASSIGN_OR_RETURN(const auto nodes, ConnectToReplicas({.config = config}));
    if (nodes.addresses().size() > 1) {
      return absl::FailedPreconditionError(
          "--hosts 1: another host has joined already. Add the remaining hosts, or run `openefs "
          "cluster leave` there first");
    }
  }
  OPENEFS_RETURN_IF_ERROR(control::AwaitHosts(records, 1));
  return PrintFirstMount(options.host.config_dir, *FindHostRole(roles, Role::kFrontend));
}

absl::StatusOr<control::JoinToken> CreateFirstToken(const InitOptions& options,
                                                    const HostRole& metadata,
                                                    metadata::MetadataClient& client) {
  const RoleConfig& config = metadata.config;
  OPENEFS_ASSIGN_OR_RETURN(const std::string authority, ReadSmallFile(config.cluster_ca));
  OPENEFS_ASSIGN_OR_RETURN(const RootKeyPtr root_key, LoadRootKey(config.root_key_file));
  if (root_key == nullptr) {
    return absl::FailedPreconditionError(ConfigPath(options.host.config_dir, metadata.name) +
                                         " names no root_key_file");
  }
  return control::CreateJoinToken(
      client, *root_key, authority, {config.metadata_nodes.front().address},
      {.lasts_ms = options.token_hours * kHourMs, .hosts = options.hosts - 1});
}

absl::Status InviteHosts(const InitOptions& options, const HostRole& metadata,
                         metadata::MetadataClient& client) {
  metadata::RecordStore records(&client);
  OPENEFS_ASSIGN_OR_RETURN(const uint32_t awaited, control::AwaitedHosts(records));
  if (options.host.given_flags.contains("--hosts") && awaited != options.hosts) {
    std::fprintf(stderr,
                 "warning: the initial size of the cluster is already set, so --hosts only limits "
                 "the new token\n");
  }
  OPENEFS_ASSIGN_OR_RETURN(const auto token, CreateFirstToken(options, metadata, client));
  if (awaited > 1) {
    std::fprintf(stderr,
                 "The cluster stores no files until all hosts have joined. To serve on this host "
                 "alone and grow later, repeat this command with --hosts 1.\n");
  }
  std::fprintf(stderr,
               "On each of the %u other hosts, within %lld hours, with its own zone "
               "(for more hosts: `openefs cluster token create`):\n",
               options.hosts - 1, static_cast<long long>(options.token_hours));
  std::printf("%s --az AZ\n", JoinCommand(token).c_str());
  return absl::OkStatus();
}

absl::Status Init(const InitOptions& options) {
  const absl::StatusOr<std::vector<HostRole>> roles = PrepareHost(options);
  if (!roles.ok()) return roles.status();
  if (options.host.no_start) {
    std::fprintf(stderr,
                 "wrote the configuration in %s; without --no-start the same command "
                 "starts the roles\n",
                 EscapeUnprintable(options.host.config_dir).c_str());
    return absl::OkStatus();
  }
  if (absl::Status started = StartRoles(options.host, *roles, Terminal()); !started.ok())
    return started;
  const HostRole& metadata = *FindHostRole(*roles, Role::kMetadata);
  if (absl::Status serves = AwaitRole(options.host, metadata); !serves.ok()) return serves;
  OPENEFS_ASSIGN_OR_RETURN(
      const ClusterConnection cluster,
      ConnectToCluster({.config = ConfigPath(options.host.config_dir, metadata.name)}));
  OPENEFS_RETURN_IF_ERROR(SetUpCluster(options, metadata.config, *cluster.client));
  if (absl::Status ended = EndBeginning(options, metadata); !ended.ok()) return ended;
  for (const HostRole& role : *roles) {
    if (absl::Status serves = AwaitRole(options.host, role); !serves.ok()) return serves;
  }
  if (options.host.adopts)
    AllowStoreDirectories(ConfigPath(options.host.config_dir, metadata.name), Terminal());
  std::fprintf(stderr,
               "Everything is encrypted with %s: save a copy where no disk of the cluster is.\n",
               EscapeUnprintable(metadata.config.root_key_file).c_str());
  OPENEFS_RETURN_IF_ERROR(options.hosts == 1 ? ServeAlone(options, *roles, *cluster.client)
                                             : InviteHosts(options, metadata, *cluster.client));
  PrintNextSteps(*roles, /*awaits_hosts=*/options.hosts > 1, !options.subnets.empty());
  return absl::OkStatus();
}

std::string CheckHostCount(const std::string& text) {
  uint32_t hosts = 0;
  const bool is_two = absl::SimpleAtoi(text, &hosts) && hosts == 2;
  return is_two ? "two hosts have no majority without each other: use 1, or 3 and more" : "";
}

int RunClusterInit(const InitOptions& options) {
  SetLogLevel(LogLevel::kError);
  LetRolesReachNewFiles();
  const absl::Status status = Init(options);
  return status.ok() ? 0 : ReportError(status);
}

}  // namespace

void AddClusterInitCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<InitOptions>();
  CLI::App* init = cluster.add_subcommand(
      "init",
      "Create a cluster on this host and print the join command for other "
      "hosts, or serve alone with --hosts 1. Repeat it if it is interrupted");
  AddHostOptions(*init, &options->host);
  init->add_option("--subnet", options->subnets,
                   "Unused address range for a zone's mount targets, such as az-a=10.0.1.128/25; "
                   "repeat for each zone");
  AddClientNetworksOption(*init, &options->client_networks);
  init->add_option(
          "--hosts", options->hosts,
          "Initial number of hosts. 1 serves at once and can grow later. Otherwise the first file "
          "system is created when all have joined. With two or more per zone, files take twice "
          "their size instead of three times")
      ->check(CLI::Range(1u, 1'000u))
      ->check(CheckHostCount)
      ->capture_default_str();
  init->add_option("--region", options->region, "Region name in the EFS API")
      ->check(CheckUtf8Option)
      ->capture_default_str();
  init->add_option("--lease-seconds", options->lease_seconds, "NFS lease time")
      ->check(CLI::Range(kMinLeaseSeconds, kMaxLeaseSeconds))
      ->capture_default_str();
  init->add_option("--token-hours", options->token_hours, "Lifetime of the join token")
      ->check(CLI::Range(int64_t{1}, control::kMaxTokenMs / kHourMs))
      ->capture_default_str();
  init->add_flag("--keep-root-key", options->keep_root_key,
                 "Use the existing root-key file in the configuration directory. With --hosts 1, "
                 "disks that hold its cluster are served again");
  init->get_option("--az")->required();
  init->callback([init, options, exit_code] {
    options->host.given_flags = GivenFlags(*init);
    options->host.adopts = options->keep_root_key && options->hosts == 1;
    *exit_code = RunClusterInit(*options);
  });
}

}  // namespace openefs::cli
