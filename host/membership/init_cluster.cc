#include "host/membership/init_cluster.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/crypto/root_key.h"
#include "common/files.h"
#include "common/return_if_error.h"
#include "control/cluster/enrolment/join_tokens.h"
#include "control/cluster/membership/metadata_places.h"
#include "control/core/records/cluster_settings.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/client_networks.h"
#include "control/file_systems/provisioning/bootstrap.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/role_certificate.h"
#include "host/setup/file_owners.h"
#include "host/setup/floating_addresses.h"
#include "host/setup/root_key_file.h"
#include "host/setup/start_roles.h"
#include "host/setup/zone_range_change.h"
#include "host/stores/store_directory.h"

namespace openefs {
namespace {

absl::Status WriteFirstHost(InitPlan* plan) {
  const HostOptions& host = plan->options.host;
  if (!plan->earlier.cluster_id.empty()) OPENEFS_RETURN_IF_ERROR(GiveDisksToRoles(plan->roles));
  OPENEFS_ASSIGN_OR_RETURN(const std::string root_key_file, MakeRootKeyForRoles(host.config_dir));
  for (HostRole& role : plan->roles) {
    if (role.written) continue;
    OPENEFS_RETURN_IF_ERROR(
        MakeFirstCertificates(root_key_file, ConfigPath(host.config_dir, role.name), &role.config));
    OPENEFS_RETURN_IF_ERROR(WriteHostRole(host, &role));
  }
  if (!plan->earlier.lacks_metadata) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the configuration is written, but only the mirror has the metadata: run `openefs cluster "
      "recover`, and then repeat this command");
}

// If this host loses its disks it must not begin another cluster of the same name, to which the
// others would listen: from now on its metadata node is one that joins.
absl::Status EndBeginning(const InitOptions& options, HostRole metadata) {
  if (metadata.config.joins) return absl::OkStatus();
  metadata.config.joins = true;
  return WriteHostRole(options.host, &metadata);
}

// The control nodes publish the network too, and their configurations may say more than this
// command.
absl::Status SetUpNetwork(const InitPlan& plan, const RoleConfig& config,
                          metadata::MetadataClient& client, Remarks& remarks) {
  const InitOptions& options = plan.options;
  metadata::RecordStore records(&client);
  absl::StatusOr<control::Network> network = control::ReadNetwork(records);
  if (absl::IsNotFound(network.status())) {
    network = control::MakeNetwork(config.cluster_id, options.region,
                                   AsZoneSubnets(options.subnets), options.host.nfs_port);
    OPENEFS_RETURN_IF_ERROR(control::PublishNetwork(records, *network));
  }
  if (!network.ok()) return network.status();
  if (options.host.given_flags.contains("--region") && network->region != options.region) {
    return absl::FailedPreconditionError("--region: the cluster is already in " + network->region);
  }
  const std::vector<control::ZoneSubnet> ranges =
      RangesToAdd(options.subnets, *network, FindHostRole(plan.roles, Role::kControl));
  if (ranges.empty()) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(ChangeZoneRanges(client, {.subnets = ranges, .replaces = true}, remarks));
  return config.joins ? ReportZonesWithoutHolder(client, ranges, remarks) : absl::OkStatus();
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
  return absl::OkStatus();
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
  return control::AwaitHosts(records, 1);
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
      {.lasts_ms = options.token_hours * kTokenHourMs, .hosts = options.hosts - 1});
}

absl::StatusOr<NewCluster> StartCluster(const InitPlan& plan, Remarks& remarks) {
  const InitOptions& options = plan.options;
  const HostRole& metadata = *FindHostRole(plan.roles, Role::kMetadata);
  const std::string config = ConfigPath(options.host.config_dir, metadata.name);
  OPENEFS_RETURN_IF_ERROR(StartRoles(options.host, plan.roles, remarks));
  OPENEFS_RETURN_IF_ERROR(AwaitRole(options.host, metadata));
  OPENEFS_ASSIGN_OR_RETURN(const ClusterConnection cluster, ConnectToCluster({.config = config}));
  OPENEFS_RETURN_IF_ERROR(SetUpCluster(options, metadata.config, *cluster.client));
  OPENEFS_RETURN_IF_ERROR(SetUpNetwork(plan, metadata.config, *cluster.client, remarks));
  OPENEFS_RETURN_IF_ERROR(EndBeginning(options, metadata));
  for (const HostRole& role : plan.roles) OPENEFS_RETURN_IF_ERROR(AwaitRole(options.host, role));
  if (options.host.adopts) AllowStoreDirectories(config, remarks);
  remarks.Note(absl::StrCat("Everything is encrypted with ", metadata.config.root_key_file,
                            ": save a copy where no disk of the cluster is."));
  NewCluster made{plan.roles, 1};
  if (options.hosts == 1) {
    OPENEFS_RETURN_IF_ERROR(ServeAlone(options, plan.roles, *cluster.client));
    return made;
  }
  metadata::RecordStore records(cluster.client.get());
  OPENEFS_ASSIGN_OR_RETURN(made.awaited_hosts, control::AwaitedHosts(records));
  OPENEFS_ASSIGN_OR_RETURN(made.token, CreateFirstToken(options, metadata, *cluster.client));
  return made;
}

}  // namespace

absl::StatusOr<NewCluster> InitCluster(const InitOptions& options, Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(std::vector<HostRole> roles, ReadHostRoles(options.host.config_dir));
  OPENEFS_ASSIGN_OR_RETURN(InitPlan plan,
                           PlanInit(options, std::move(roles), *SystemRandom::Get(), remarks));
  OPENEFS_RETURN_IF_ERROR(WriteFirstHost(&plan));
  if (options.host.no_start) return NewCluster{std::move(plan.roles)};
  return StartCluster(plan, remarks);
}

}  // namespace openefs
