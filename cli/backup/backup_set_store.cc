// `openefs backup set-store`: chooses where new backups go.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/store_flags.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "host/stores/set_store.h"

namespace openefs::cli {

void AddBackupSetStoreCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<SetStoreOptions>();
  CLI::App* command = backup.add_subcommand("set-store",
                                            "Send new backups to a directory or S3 bucket. Creates "
                                            "the recovery key file if it is missing");
  AddBackupStoreOptions(*command, &options->store);
  command->add_flag("--accept-lost-backups", options->accept_lost_backups,
                    "Go on with a store that was emptied, or with an older copy of it");
  AddClusterLocationOptions(*command, &options->location);
  command->callback([options, exit_code] {
    const absl::Status status = RunSetStore(*options, Terminal());
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
