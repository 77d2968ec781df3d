// `openefs cluster mirror`: gives a single host a second copy of its metadata, on a data disk.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "cli/output/terminal.h"
#include "common/log.h"
#include "host/connection/cluster_connection.h"
#include "host/recovery/set_up_mirror.h"
#include "host/setup/root_key_file.h"

namespace openefs::cli {
namespace {

struct MirrorOptions {
  HostOptions host;
  std::string disk;
};

}  // namespace

void AddClusterMirrorCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<MirrorOptions>();
  options->host.config_dir = HostConfigDirectory();
  CLI::App* mirror = cluster.add_subcommand(
      "mirror", "Keep a second copy of a single host's metadata on one of its data disks");
  mirror->add_option("--disk", options->disk,
                     "Mount point of that disk. Default: one that works and has no metadata");
  mirror->add_option("--config-dir", options->host.config_dir, "Configuration directory")
      ->capture_default_str();
  mirror->add_option("--wait", options->host.patience_s, "Timeout of the restart, in seconds")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  mirror->callback([options, exit_code] {
    SetLogLevel(LogLevel::kError);
    LetRolesReachNewFiles();
    const auto directory = SetUpMirror(options->host, options->disk, Terminal());
    if (directory.ok()) SafePrintf("the metadata is mirrored in %s\n", *directory);
    *exit_code = directory.ok() ? 0 : ReportError(directory.status());
  });
}

}  // namespace openefs::cli
