#include "cli/input/host_flags.h"

#include <CLI/CLI.hpp>

#include "cli/input/utf8_option.h"
#include "common/config/storage_classes.h"

namespace openefs::cli {

void AddRolesOption(CLI::App& command, const std::string& help, std::vector<std::string>* roles) {
  command.add_option("--roles", *roles, help)
      ->delimiter(',')
      ->check(CLI::IsMember({"metadata", "datanode", "frontend", "control"}));
}

std::set<std::string> GivenFlags(const CLI::App& command) {
  std::set<std::string> flags;
  for (const CLI::Option* option : command.get_options()) {
    if (option->count() > 0) flags.insert(option->get_name());
  }
  return flags;
}

void AddBindOption(CLI::App& command, HostOptions* options) {
  command
      .add_option("--bind", options->bind,
                  "Address to listen on: 0.0.0.0 for all of IPv4, :: for all of both families. "
                  "Default: the host's address, and "
                  "all for a name")
      ->check(CheckUtf8Option);
}

void AddHostOptions(CLI::App& command, HostOptions* options) {
  command.add_option("--az", options->az, "Zone of this host, such as az-a")
      ->check(CheckUtf8Option)
      ->required();
  command.add_option(
      "--disk", options->disks,
      "Mount point of a data disk; repeat for each disk. Default: a directory in --data-dir");
  command.add_option("--index-disk", options->index_disk,
                     "Mount point of an SSD for the indexes of the new disks. Default: each disk");
  command
      .add_option("--class", options->storage_classes,
                  "Storage classes of the new disks. Default: all")
      ->delimiter(',')
      ->check(CLI::IsMember(StorageClassNames(0)));
  command
      .add_option(
          "--address", options->address,
          "Name or IPv4 address of this host for other hosts and clients. Default: detected")
      ->check(CheckUtf8Option);
  AddBindOption(command, options);
  AddRolesOption(command,
                 "Roles of this host. Default: all that the token allows, but metadata only if the "
                 "zone has no replica",
                 &options->roles);
  command.add_option("--nfs-port", options->nfs_port, "NFS port")
      ->check(CLI::Range(1, 65535))
      ->capture_default_str();
  command
      .add_option("--tunnel-port", options->tunnel_port,
                  "Port for the tunnels of `openefs mount`, usually 2050. Default: none")
      ->check(CLI::Range(1, 65535));
  command.add_option("--config-dir", options->config_dir, "Configuration directory")
      ->capture_default_str();
  command
      .add_option("--data-dir", options->data_dir,
                  "Directory for metadata, and for file data without --disk")
      ->capture_default_str();
  command.add_flag("--no-start", options->no_start,
                   "Only write the configuration; repeat without this flag to start");
  command.add_option("--wait", options->patience_s, "Startup timeout of each role, in seconds")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
}

}  // namespace openefs::cli
