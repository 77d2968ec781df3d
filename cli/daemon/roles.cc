// `openefs metadata`, `datanode`, `frontend` and `control`: one role in a process of its own.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "common/upgrade_hold.h"
#include "host/roles/role_process.h"
#include "host/roles/shutdown.h"

namespace openefs::cli {
namespace {

// Each attempt logs its error, and may read a failing disk.
constexpr int64_t kRetryFailedRoleMs = 10'000;

void AddRoleCommand(CLI::App& app, Role role, const std::string& description, int* exit_code) {
  auto file = std::make_shared<std::string>();
  CLI::App* command = app.add_subcommand(RoleName(role), description);
  command->add_option("--config", *file, "Configuration file (docs/operators/configuration.md)")
      ->required();
  const CLI::Option* const waits = command->add_flag("--wait")->description(
      "Wait for that file and for the cluster, instead of exiting");
  auto retries = std::make_shared<bool>(false);
  if (role == Role::kDataNode)
    command->add_flag("--retry", *retries,
                      "Try a disk that does not open again, instead of exiting");
  command->callback([role, file, waits, retries, exit_code] {
    WatchUpgradeHold(*file);
    do {
      const absl::Status status = RunRoleProcess(role, *file, waits->count() > 0, Terminal());
      *exit_code = status.ok() ? 0 : ReportError(status);
    } while (*exit_code != 0 && *retries && !ShutdownSignalledWithin(kRetryFailedRoleMs));
  });
}

}  // namespace

void AddMetadataCommand(CLI::App& app, int* exit_code) {
  AddRoleCommand(app, Role::kMetadata, "Run a metadata node", exit_code);
}

void AddDatanodeCommand(CLI::App& app, int* exit_code) {
  AddRoleCommand(app, Role::kDataNode, "Run a data node", exit_code);
}

void AddFrontendCommand(CLI::App& app, int* exit_code) {
  AddRoleCommand(app, Role::kFrontend, "Run an NFS front-end", exit_code);
}

void AddControlCommand(CLI::App& app, int* exit_code) {
  AddRoleCommand(app, Role::kControl,
                 "Run a control node: the API, the console, repair and garbage collection",
                 exit_code);
}

}  // namespace openefs::cli
