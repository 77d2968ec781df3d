// `openefs cluster format`: sets a new cluster up once its metadata and data nodes run.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/input/command.h"
#include "cli/output/report.h"
#include "common/config/role_config.h"
#include "control/file_systems/provisioning/bootstrap.h"
#include "control/web/outside_kms/outside_kms.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

struct FormatOptions {
  std::string config;
  int data_nodes = 6;
};

int RunClusterFormat(const FormatOptions& options) {
  absl::StatusOr<RoleConfig> config = LoadRoleConfig(Role::kControl, options.config);
  if (!config.ok()) return ReportError(config.status());
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster({.config = options.config});
  if (!cluster.ok()) return ReportError(cluster.status());
  const absl::StatusOr<RootKeyPtr> root_key = LoadRootKey(config->root_key_file);
  if (!root_key.ok()) return ReportError(root_key.status());
  const auto kms = config->kms ? std::make_unique<control::OutsideKms>(*config->kms) : nullptr;
  control::BootstrapOptions bootstrap;
  bootstrap.keys = {root_key->get(), kms.get()};
  bootstrap.cluster_id = config->cluster_id;
  bootstrap.data_nodes = options.data_nodes;
  absl::StatusOr<pb::FileSystem> fs = control::Bootstrap(*cluster->client, bootstrap);
  if (!fs.ok()) return ReportError(fs.status());
  std::printf("%s\n", fs->name().c_str());
  return 0;
}

}  // namespace

void AddClusterFormatCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<FormatOptions>();
  CLI::App* format =
      cluster.add_subcommand("format",
                             "Format a new cluster whose metadata and data nodes are running, and "
                             "print the name of its first file system. Idempotent");
  format
      ->add_option("--config", options->config,
                   "Configuration file of a control node; if it has a root key, the file system is "
                   "encrypted")
      ->required();
  format->add_option("--data-nodes", options->data_nodes, "Data nodes to wait for")
      ->check(CLI::Range(3, 1000))
      ->capture_default_str();
  format->callback([options, exit_code] { *exit_code = RunClusterFormat(*options); });
}

}  // namespace openefs::cli
