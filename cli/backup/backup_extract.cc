// `openefs backup extract`: copies the files of a recovery point to a local directory.
#include <unistd.h>
#include <CLI/CLI.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/input/command.h"
#include "cli/input/not_empty.h"
#include "cli/input/store_flags.h"
#include "cli/output/progress_meter.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "cli/output/terminal.h"
#include "common/assign_or_return.h"
#include "control/backup/engine/extract.h"
#include "control/health/status/phrases.h"
#include "host/stores/store_options.h"

namespace openefs::cli {
namespace {

struct ExtractCommandOptions {
  BackupStoreOptions store;
  std::string selector;
  std::string target;
  std::vector<std::string> paths;
};

absl::Status RunExtract(const ExtractCommandOptions& options) {
  const absl::StatusOr<control::UnlockedStore> store = UnlockStore(options.store);
  if (!store.ok()) return store.status();
  OPENEFS_ASSIGN_OR_RETURN(const auto newest,
                           FindNewestManifest(store->repository, options.selector, Terminal()));
  std::optional<ProgressMeter> meter;
  control::ExtractOptions extract{.target = options.target, .paths = options.paths};
  extract.on_progress = [&meter](const pb::BackupProgress& progress) {
    if (!meter.has_value())
      meter.emplace("extracting", progress.total_rows(), progress.total_bytes());
    meter->Set(progress.rows(), progress.bytes());
  };
  extract.on_error = [&meter](const absl::Status& error) {
    if (meter.has_value()) meter->ClearLine();
    ReportError(error);
  };
  const absl::StatusOr<pb::BackupProgress> done =
      control::ExtractPoint(store->repository, newest, extract);
  meter.reset();
  if (!done.ok()) return done.status();
  SafePrintf("extracted %s (%s) of %s to %s\n", control::Counted(done->rows(), "file"),
             control::ByteSizeText(done->bytes()), newest.id(), options.target);
  if (::geteuid() != 0) SafePrintf("Run it as root to restore owners and set-id bits too.\n");
  return absl::OkStatus();
}

}  // namespace

void AddBackupExtractCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<ExtractCommandOptions>();
  CLI::App* command = backup.add_subcommand(
      "extract", "Copy the files of a recovery point to a local directory, without a cluster");
  AddBackupStoreOptions(*command, &options->store);
  AddAsOfOption(*command, &options->store);
  command
      ->add_option("point", options->selector,
                   "Id or ARN of a recovery point, or a file system for its newest")
      ->required()
      ->check(NotEmpty);
  command->add_option("target", options->target, "Directory to create; it must not exist")
      ->required()
      ->check(NotEmpty);
  command
      ->add_option("--path", options->paths, "Extract only this file or directory; may be repeated")
      ->allow_extra_args(false)
      ->check(NotEmpty);
  command->callback([options, exit_code] {
    const absl::Status status = RunExtract(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
