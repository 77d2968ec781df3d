// `openefs cluster bucket drain`: returns all cold data to the disks, and ends the bucket's use.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/confirm.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "host/stores/drain_bucket.h"

namespace openefs::cli {

void AddBucketDrainCommand(CLI::App& bucket, int* exit_code) {
  auto options = std::make_shared<BucketDrainOptions>();
  CLI::App* command = bucket.add_subcommand(
      "drain",
      "Return all cold data to the disks, and stop using the bucket. It goes on if this command "
      "is interrupted; repeat it to see the progress");
  auto yes = std::make_shared<bool>(false);
  command->add_flag("--yes", *yes, "Do not ask");
  command->add_flag("--no-wait", options->no_wait, "Return as soon as it has begun");
  AddClusterLocationOptions(*command, &options->location);
  command->callback([options, yes, exit_code] {
    if (!*yes) options->confirm = [] { return ConfirmByTyping("drain"); };
    const absl::Status status = RunBucketDrain(*options, Terminal());
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
