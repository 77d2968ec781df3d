// `openefs backup renew-locks`: extends the Object Lock retention of a store.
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

absl::Status RunRenewLocks(const BackupStoreOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const control::StoreAccess access, StoreAccessOf(options));
  std::optional<ProgressMeter> meter;
  const auto progress = [&meter](uint64_t done, uint64_t total) {
    if (!meter.has_value()) meter.emplace("locking", total, 0);
    meter->Set(done, 0);
  };
  const absl::Time now = absl::FromUnixMillis(SystemClock::Get()->WallMs());
  OPENEFS_ASSIGN_OR_RETURN(const control::RenewedLocks renewed,
                           control::RenewStoreLocks(control::S3OptionsOf(access), now, progress));
  meter.reset();
  SafePrintf("locked %s until %s\n", control::Counted(renewed.objects, "object"),
             absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", renewed.until, absl::UTCTimeZone()));
  return absl::OkStatus();
}

}  // namespace

void AddBackupRenewLocksCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BackupStoreOptions>();
  CLI::App* command = backup.add_subcommand(
      "renew-locks", "Start the bucket's Object Lock retention anew for all objects of a store");
  command->add_option("store", options->url, "s3://BUCKET[/PREFIX]")->required();
  AddS3Options(*command, options.get());
  command->callback([options, exit_code] {
    const absl::Status status = RunRenewLocks(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
