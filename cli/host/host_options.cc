#include "cli/host/host_options.h"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "cli/input/utf8_option.h"
#include "common/config/storage_classes.h"

namespace openefs::cli {

void AddRolesOption(CLI::App& command, const std::string& help, std::vector<std::string>* roles) {
  command.add_option("--roles", *roles, help)
      ->delimiter(',')
      ->check(CLI::IsMember({"metadata", "datanode", "frontend", "control"}));
}

void SelectLegacyFormBy(CLI::App& command, const std::string& selector,
                        const std::vector<std::string>& shared) {
  command.get_option("--az")->required(false);
  CLI::Option* const chosen = command.get_option(selector);
  for (CLI::Option* option : command.get_options()) {
    if (option == chosen) return;
    const bool is_shared = std::ranges::find(shared, option->get_name()) != shared.end();
    if (!is_shared && option != command.get_help_ptr()) chosen->excludes(option);
  }
}

void AddHostOptions(CLI::App& command, HostOptions* options) {
  command.add_option("--az", options->az, "Zone of this host, such as az-a")
      ->check(CheckUtf8Option)
      ->required();
  command.add_option("--disk", options->disks,
                     "Directory for data, such as the mount point of a disk; once for each disk "
                     "(one below --data-dir if left out)");
  command
      .add_option("--class", options->storage_classes,
                  "Storage classes that the new disks take (all if left out)")
      ->delimiter(',')
      ->check(CLI::IsMember(StorageClassNames(0)));
  command
      .add_option("--address", options->address,
                  "Address under which other hosts and clients reach this one (found out if left "
                  "out)")
      ->check(CheckUtf8Option);
  AddRolesOption(command,
                 "What this host does (if left out all that the token admits, metadata where its "
                 "zone has none)",
                 &options->roles);
  command.add_option("--nfs-port", options->nfs_port, "Where clients mount")
      ->check(CLI::Range(1, 65535))
      ->capture_default_str();
  command.add_option("--config-dir", options->config_dir, "Where the configuration is kept")
      ->capture_default_str();
  command.add_option("--data-dir", options->data_dir, "Where data is kept that has no disk")
      ->capture_default_str();
  command.add_flag("--no-start", options->no_start,
                   "Only write the configuration; the same command without this goes on later");
  command.add_option("--wait", options->patience_s, "Seconds that each role has until it serves")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
}

}  // namespace openefs::cli
