#include "host/connection/cluster_connection.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <utility>

#include "cli/output/safe_printf.h"
#include "common/calls/channel.h"
#include "common/config/members_file.h"
#include "common/config/role_config.h"
#include "host/connection/command_audit.h"
#include "host/connection/dev_certificates.h"
#include "host/connection/metadata_members.h"
#include "host/connection/role_security.h"

namespace openefs::cli {
namespace {

// A person waits for the answer.
constexpr int64_t kPatienceMs = 10'000;

// The configuration of a role of this host that may administer the cluster. Empty: there is none.
// One that this user may not look at counts, so that the error names the cause.
std::string FindHostConfig() {
  const std::filesystem::path directory = HostConfigDirectory();
  for (const char* name : {"control.yaml", "metadata.yaml"}) {
    std::error_code unreadable;
    if (std::filesystem::exists(directory / name, unreadable) || unreadable)
      return directory / name;
  }
  return "";
}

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

void AddClusterLocationOptions(CLI::App& command, ClusterLocation* location) {
  command.add_option(
      "--config", location->config,
      "Configuration file of a metadata or control node (of any role in a cluster without TLS). "
      "Default: this host's, in $OPENEFS_CONFIG_DIR or /etc/openefs, unless ./openefs-data exists");
  command.add_option("--data-dir", location->data_dir, "Data directory of a running `openefs dev`")
      ->capture_default_str();
  command.parse_complete_callback([&command, location] {
    if (command.count("--config") + command.count("--data-dir") > 0) return;
    std::error_code unreadable;
    if (!std::filesystem::exists(location->data_dir, unreadable))
      location->config = FindHostConfig();
  });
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

absl::StatusOr<control::ReplicaAdmin> ConnectToReplicas(const ClusterLocation& location) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(location);
  if (!cluster.ok()) return cluster.status();
  std::map<NodeId, std::string> addresses;
  for (const RoleAddress& node : cluster->metadata_nodes) addresses[node.node_id] = node.address;
  control::ReplicaAdmin admin(addresses, cluster->security, [](const std::string& line) {
    SafePrintf("%s\n", line);
    std::fflush(stdout);
  });
  if (absl::Status found = admin.Find(); !found.ok()) return found;
  return admin;
}

void WarnOfFewVoters(const control::MetadataNodes& nodes) {
  const auto system = nodes.LeadersView(kSystemGroup);
  const auto first = nodes.LeadersView(kFirstNamespaceGroup);
  if (!system.ok() || !first.ok()) return;  // without a leader nobody knows
  const int voters = std::min(system->voters_size(), first->voters_size());
  if (voters >= 3) return;
  std::printf(
      "groups 0 and 1 have %d of 3 voters and tolerate no failure: add a voter with add-replica\n",
      voters);
}

}  // namespace openefs::cli
