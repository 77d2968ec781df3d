// `openefs backup undelete`: repairs a store from the old versions in its bucket.
#include <CLI/CLI.hpp>
#include <memory>
#include <optional>

#include "cli/input/command.h"
#include "cli/input/store_flags.h"
#include "cli/output/progress_meter.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "control/backup/engine/bucket_admin.h"
#include "control/health/status/phrases.h"
#include "host/stores/store_options.h"

namespace openefs::cli {
namespace {

absl::Status RunUndelete(const BackupStoreOptions& options) {
  // The key proves that the store of that time is the right one, and was not yet overwritten.
  OPENEFS_ASSIGN_OR_RETURN(const control::UnlockedStore past, UnlockStore(options));
  OPENEFS_ASSIGN_OR_RETURN(const auto points, past.repository.ListPoints());
  std::optional<ProgressMeter> meter;
  const auto progress = [&meter](uint64_t done, uint64_t total) {
    if (!meter.has_value()) meter.emplace("undeleting", total, 0);
    meter->Set(done, 0);
  };
  OPENEFS_ASSIGN_OR_RETURN(
      const uint64_t objects,
      control::UndeleteStore(control::S3OptionsOf(past.access), *past.access.as_of, progress));
  meter.reset();
  SafePrintf("brought back %s; store %s had %s at that time\n", control::Counted(objects, "object"),
             past.config.id(), control::Counted(points.size(), "recovery point"));
  return absl::OkStatus();
}

}  // namespace

void AddBackupUndeleteCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BackupStoreOptions>();
  CLI::App* command = backup.add_subcommand(
      "undelete", "Bring back what was deleted or overwritten in a bucket with versioning");
  AddBackupStoreOptions(*command, options.get());
  AddAsOfOption(*command, options.get())->required();
  command->callback([options, exit_code] {
    const absl::Status status = RunUndelete(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
