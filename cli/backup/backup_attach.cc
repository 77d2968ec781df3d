// `openefs backup attach`: makes another cluster's recovery points restorable here.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/store_flags.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "host/stores/attach_store.h"

namespace openefs::cli {

void AddBackupAttachCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<AttachOptions>();
  CLI::App* command = backup.add_subcommand(
      "attach",
      "Import the recovery points of another cluster's store, read-only. Repeat it for newer ones");
  AddBackupStoreOptions(*command, &options->store);
  AddClusterLocationOptions(*command, &options->location);
  command->callback([options, exit_code] {
    const absl::Status status = RunAttach(*options, Terminal());
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
