// `openefs backup find`: searches a recovery point for files by name.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/backup/browse.h"
#include "cli/input/command.h"
#include "cli/input/not_empty.h"
#include "cli/output/report.h"
#include "common/return_if_error.h"

namespace openefs::cli {
namespace {

absl::Status RunBackupFind(const BrowseOptions& options) {
  bool found = false;
  const auto print = [&](const control::ListedFile& file) {
    PrintListedFile(file, options.json);
    found = true;
  };
  OPENEFS_RETURN_IF_ERROR(ForEachFileOfPoint(options, print));
  return found ? absl::OkStatus() : absl::NotFoundError("no name matches " + options.query.pattern);
}

}  // namespace

void AddBackupFindCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BrowseOptions>();
  CLI::App* command = backup.add_subcommand("find", "Search a recovery point for files by name");
  AddBrowseOptions(*command, options.get());
  command->add_option("pattern", options->query.pattern, "Name, with the wildcards * ? and [...]")
      ->required()
      ->check(NotEmpty);
  command->add_option("--path", options->query.path, "Search below this directory")
      ->capture_default_str();
  command->add_flag("-i,--ignore-case", options->query.ignore_case,
                    "Ignore the case of ASCII letters");
  command->callback([options, exit_code] {
    const absl::Status status = RunBackupFind(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
