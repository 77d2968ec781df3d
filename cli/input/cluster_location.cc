#include "cli/input/cluster_location.h"

#include <CLI/CLI.hpp>
#include <filesystem>
#include <system_error>

namespace openefs::cli {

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

}  // namespace openefs::cli
