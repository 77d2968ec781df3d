// `openefs backup ls`: lists a directory of a recovery point.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "cli/backup/browse.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

// About 100 MB. A larger directory is printed in several sorted runs.
constexpr size_t kMaxSortedFiles = 100'000;

absl::Status RunBackupLs(const BrowseOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const OpenedPoint point, OpenPoint(options));
  std::vector<control::ListedFile> files;
  const auto flush = [&] {
    std::ranges::sort(files, {}, &control::ListedFile::path);
    for (const control::ListedFile& file : files) PrintListedFile(file, options.json);
    files.clear();
  };
  absl::Status status = ForEachFileOfPoint(point, options.query, [&](control::ListedFile file) {
    files.push_back(std::move(file));
    if (files.size() == kMaxSortedFiles) flush();
  });
  flush();
  return status;
}

}  // namespace

void AddBackupLsCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BrowseOptions>();
  CLI::App* command = backup.add_subcommand("ls", "List a directory of a recovery point");
  AddBrowseOptions(*command, "Id or ARN of a recovery point, or a file system for its newest",
                   options.get());
  command->add_option("path", options->query.path, "Directory or file")->capture_default_str();
  command->callback([options, exit_code] {
    const absl::Status status = RunBackupLs(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
