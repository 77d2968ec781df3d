// `openefs cluster bucket take-over`: lets this cluster delete unused objects again.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/file_systems/bucket/sole_writer.h"
#include "host/stores/bucket_command.h"

namespace openefs::cli {
namespace {

absl::Status RunBucketTakeOver(const ClusterLocation& location) {
  OPENEFS_ASSIGN_OR_RETURN(const auto command, BucketCommand::Connect(location));
  OPENEFS_ASSIGN_OR_RETURN(const control::Bucket bucket, command->OpenBucket());
  OPENEFS_RETURN_IF_ERROR(control::TakeOverBucket(command->context(), bucket));
  SafePrintf("in a week, this cluster begins to delete the objects that it does not use\n");
  SafePrintf("That includes those of its other copies, unless one of them runs meanwhile.\n");
  return absl::OkStatus();
}

}  // namespace

void AddBucketTakeOverCommand(CLI::App& bucket, int* exit_code) {
  auto location = std::make_shared<ClusterLocation>();
  CLI::App* command = bucket.add_subcommand(
      "take-over",
      "Resume deleting unused objects after a recovery or a clone. Stop other copies of the "
      "cluster first");
  AddClusterLocationOptions(*command, location.get());
  command->callback([location, exit_code] {
    const absl::Status status = RunBucketTakeOver(*location);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
