// `openefs cluster leave`: this host ends its part in the cluster. What it has is somewhere else
// before it goes.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>

#include "cli/cluster/place_progress.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "cli/output/terminal.h"
#include "common/log.h"
#include "host/membership/leave_cluster.h"

namespace openefs::cli {
namespace {

int RunClusterLeave(const LeaveOptions& options) {
  SetLogLevel(LogLevel::kError);
  const auto wait = [](metadata::MetadataClient& client, const auto& count) {
    return WaitForPlaces(client, count);
  };
  const absl::StatusOr<Leftovers> left = LeaveCluster(options, wait, Terminal());
  if (!left.ok()) return ReportError(left.status());
  std::printf(
      "this host has left the cluster. Once `openefs cluster status` reports healthy, you can "
      "delete\n");
  for (const std::string& directory : left->directories) SafePrintf("  %s\n", directory);
  if (!left->root_key_file.empty()) {
    SafePrintf("%s opens all that the cluster has: remove it before you give this host away\n",
               left->root_key_file);
  }
  return 0;
}

}  // namespace

void AddClusterLeaveCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<LeaveOptions>();
  CLI::App* leave =
      cluster.add_subcommand("leave", "Drain this host and remove it from its cluster");
  leave->add_flag(
      "--force", options->force,
      "Leave even if it cannot be drained, provided that its data is readable elsewhere");
  leave->add_flag("--skip-data-check", options->skip_data_check,
                  "Trust the cluster map instead of checking every blob. Blobs that "
                  "await repair may be lost");
  leave->add_option("--config-dir", options->host.config_dir, "Configuration directory")
      ->capture_default_str();
  leave->callback([options, exit_code] { *exit_code = RunClusterLeave(*options); });
}

}  // namespace openefs::cli
