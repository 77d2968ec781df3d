// `openefs cluster token create`: what another host needs to join.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cli/connection/cluster_connection.h"
#include "cli/connection/find_root_key.h"
#include "cli/host/host_options.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "common/config/role_config.h"
#include "common/files.h"
#include "control/enrolment/join_tokens.h"

namespace openefs::cli {
namespace {

struct TokenOptions {
  ClusterLocation location;
  int64_t lasts_s = 24 * 3600;
  uint32_t hosts = 1;
  std::vector<std::string> roles;
};

absl::StatusOr<control::JoinToken> Create(const TokenOptions& options) {
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  if (options.location.config.empty()) {
    return absl::FailedPreconditionError(
        "no host can join `openefs dev`: name a cluster of hosts by --config");
  }
  if (cluster->security == nullptr) {
    return absl::FailedPreconditionError(
        "the roles of this cluster call each other in clear, so hosts cannot join by a token: see "
        "certificates in docs/operators/keys.md");
  }
  metadata::RecordStore records(cluster->client.get());
  const absl::StatusOr<RootKeyPtr> root_key = FindRootKey(options.location, records);
  if (!root_key.ok()) return root_key.status();
  if (*root_key == nullptr) return absl::FailedPreconditionError("the cluster has no root key");
  std::vector<std::string> members;
  for (const RoleAddress& node : cluster->metadata_nodes) members.push_back(node.address);
  const absl::StatusOr<RoleConfig> config = LoadRoleConfig(Role::kControl, options.location.config);
  if (!config.ok()) return config.status();
  const absl::StatusOr<std::string> authority = ReadSmallFile(config->cluster_ca);
  if (!authority.ok()) return authority.status();
  return control::CreateJoinToken(
      *cluster->client, **root_key, *authority, members,
      {.lasts_ms = options.lasts_s * 1'000, .hosts = options.hosts, .roles = options.roles});
}

int RunTokenCreate(const TokenOptions& options) {
  const absl::StatusOr<control::JoinToken> token = Create(options);
  if (!token.ok()) return ReportError(token.status());
  std::printf("%s\n", token->ToString().c_str());
  return 0;
}

}  // namespace

void AddClusterTokenCreateCommand(CLI::App& token, int* exit_code) {
  auto options = std::make_shared<TokenOptions>();
  CLI::App* create = token.add_subcommand(
      "create",
      "Prints a token with which another host can join. Keep it secret: whoever has it can "
      "get the cluster's root key, unless its --roles are only datanode and frontend");
  AddClusterLocationOptions(*create, &options->location);
  const std::map<std::string, int64_t> units = {{"s", 1}, {"m", 60}, {"h", 3'600}, {"d", 86'400}};
  create->add_option("--for", options->lasts_s, "How long it is good for: 90s, 15m, 2h, 30d (24h)")
      ->transform(CLI::AsNumberWithUnit(units, CLI::AsNumberWithUnit::UNIT_REQUIRED));
  create->add_option("--hosts", options->hosts, "How many hosts may use it; 0: any number")
      ->check(CLI::Range(0u, control::kMaxTokenHosts))
      ->capture_default_str();
  AddRolesOption(*create, "The roles that it admits (all if left out)", &options->roles);
  create->callback([options, exit_code] { *exit_code = RunTokenCreate(*options); });
}

}  // namespace openefs::cli
