#include "host/connection/cluster_connection.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/calls/channel.h"
#include "common/config/members_file.h"
#include "common/config/role_config.h"
#include "control/core/records/system_client.h"
#include "host/connection/command_audit.h"
#include "host/connection/dev_certificates.h"
#include "host/connection/metadata_members.h"
#include "host/connection/role_security.h"
#include "metadata/contract/served_rules.h"

namespace openefs {
namespace {

// A person waits for the answer.
constexpr int64_t kPatienceMs = 10'000;

// Where the metadata nodes are, and what to show them.
absl::Status Find(const ClusterLocation& location, ClusterConnection& cluster) {
  if (location.config.empty()) {
    absl::StatusOr<std::vector<RoleAddress>> nodes = ReadRoleAddresses(location.data_dir);
    if (absl::IsNotFound(nodes.status()) && location.data_dir == ClusterLocation().data_dir &&
        FindHostConfig().empty()) {
      return absl::NotFoundError(absl::StrCat(
          nodes.status().message(), ", and ", HostConfigDirectory(),
          " has no control or metadata node. Run this on a host that has one, or begin a cluster: "
          "`openefs cluster init --help`"));
    }
    if (!nodes.ok()) return nodes.status();
    cluster.metadata_nodes = *std::move(nodes);
    absl::StatusOr<calls::SecurityPtr> security = BorrowDevSecurity(location.data_dir);
    if (security.ok()) cluster.security = *std::move(security);
    return security.status();
  }
  absl::StatusOr<RoleConfig> config = LoadRoleConfig(Role::kControl, location.config);
  if (!config.ok()) return config.status();
  if (!config->members_file.empty()) {
    AddRememberedMembers(config->members_file, config->cluster_id, &config->metadata_nodes);
  }
  for (const auto& node : config->metadata_nodes) {
    cluster.metadata_nodes.push_back({node.id, node.az, node.address});
  }
  absl::StatusOr<calls::SecurityPtr> security = BorrowRoleSecurity(*config);
  if (security.ok()) cluster.security = *std::move(security);
  return security.status();
}

}  // namespace

std::string HostConfigDirectory() {
  const char* const chosen = std::getenv("OPENEFS_CONFIG_DIR");
  return chosen != nullptr && *chosen != 0 ? chosen : "/etc/openefs";
}

std::string FindHostConfig() {
  const std::filesystem::path directory = HostConfigDirectory();
  for (const char* name : {"control.yaml", "metadata.yaml"}) {
    std::error_code unreadable;
    if (std::filesystem::exists(directory / name, unreadable) || unreadable)
      return directory / name;
  }
  return "";
}

absl::StatusOr<ClusterConnection> ConnectToCluster(const ClusterLocation& location) {
  ClusterConnection cluster;
  if (absl::Status found = Find(location, cluster); !found.ok()) return found;
  std::map<NodeId, std::string> addresses;
  for (const RoleAddress& node : cluster.metadata_nodes) {
    addresses[node.node_id] = node.address;
  }
  metadata::MetadataClientOptions options;
  options.patience_ms = kPatienceMs;
  const auto connect = [&] {
    return FollowMetadataMembers(addresses, /*cluster_id=*/"", cluster.security, options);
  };
  cluster.client = connect();
  CommandAudit::OnConnect(cluster.security, connect);
  return cluster;
}

absl::StatusOr<ClusterConnection> ConnectToServingCluster(const ClusterLocation& location) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(location);
  if (!cluster.ok()) return cluster;
  const absl::StatusOr<uint32_t> version = control::ReadFeatureVersion(*cluster->client);
  if (!version.ok() && !control::IsUnformatted(version.status())) return version.status();
  if (version.ok() && *version < metadata::kOldestServedRules)
    return absl::UnavailableError(metadata::kAwaitsFinalization);
  return cluster;
}

absl::StatusOr<control::ReplicaAdmin> ConnectToReplicas(const ClusterLocation& location,
                                                        Remarks* progress) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(location);
  if (!cluster.ok()) return cluster.status();
  std::map<NodeId, std::string> addresses;
  for (const RoleAddress& node : cluster->metadata_nodes) addresses[node.node_id] = node.address;
  control::ReplicaAdmin admin(addresses, cluster->security, [progress](const std::string& line) {
    if (progress != nullptr) progress->Say(line);
  });
  if (absl::Status found = admin.Find(); !found.ok()) return found;
  return admin;
}

void WarnOfFewVoters(const control::MetadataNodes& nodes, Remarks& remarks) {
  const auto system = nodes.LeadersView(kSystemGroup);
  const auto first = nodes.LeadersView(kFirstNamespaceGroup);
  if (!system.ok() || !first.ok()) return;  // without a leader nobody knows
  const int voters = std::min(system->voters_size(), first->voters_size());
  if (voters >= 3) return;
  remarks.Say(absl::StrCat("groups 0 and 1 have ", voters,
                           " of 3 voters and tolerate no failure: add a voter with add-replica"));
}

}  // namespace openefs
