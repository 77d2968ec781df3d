// `openefs backup find`: searches recovery points for files by name.
#include <CLI/CLI.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "cli/backup/browse.h"
#include "cli/input/command.h"
#include "cli/input/not_empty.h"
#include "cli/output/progress_meter.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/api/backup/describe_file.h"

namespace openefs::cli {
namespace {

// About 100 MB.
constexpr size_t kMaxFoundVersions = 100'000;

struct FileVersion {
  control::ListedFile file;
  std::vector<const pb::BackupManifest*> points;  // newest first
};
// By path, then the newest first. A directory changes with its entries, and counts as one version.
using FileVersions = std::map<std::tuple<std::string, int64_t, int64_t, uint64_t>, FileVersion>;

FileVersions::key_type VersionKeyOf(const control::ListedFile& file) {
  const pb::InodeRecord& record = *file.record;
  if (record.type() == pb::DIRECTORY) return {file.path, 0, 0, UINT64_MAX};
  return {file.path, ~record.mtime().seconds(), -int64_t{record.mtime().nanoseconds()},
          record.size()};
}

std::string TakenText(const pb::BackupManifest& point) {
  return absl::FormatTime("%F %R", absl::FromUnixMillis(static_cast<int64_t>(point.created_ms())),
                          absl::UTCTimeZone());
}

void PrintVersion(const FileVersion& version, bool json) {
  const pb::BackupManifest& newest = *version.points.front();
  if (json) {
    boost::json::object item = control::backup::DescribeFile(version.file);
    boost::json::array& ids = item["RecoveryPoints"].emplace_array();
    for (const pb::BackupManifest* point : version.points) ids.emplace_back(point->id());
    return SafePrintf("%s\n", boost::json::serialize(item));
  }
  const std::string earlier = absl::StrCat(", and in ", version.points.size() - 1, " more back to ",
                                           TakenText(*version.points.back()));
  SafePrintf("%s\n  in %s of %s UTC%s\n", ListedFileLine(version.file), newest.id(),
             TakenText(newest), version.points.size() == 1 ? "" : earlier);
}

absl::Status NothingMatches(const BrowseOptions& options) {
  return absl::NotFoundError("no name matches " + options.query.pattern);
}

absl::Status FindInOnePoint(const OpenedPoint& point, const BrowseOptions& options) {
  bool found = false;
  OPENEFS_RETURN_IF_ERROR(
      ForEachFileOfPoint(point, options.query, [&](const control::ListedFile& file) {
        PrintListedFile(file, options.json);
        found = true;
      }));
  return found ? absl::OkStatus() : NothingMatches(options);
}

absl::Status FindInAllPoints(const OpenedPoints& opened, const BrowseOptions& options) {
  FileVersions versions;
  absl::Status problem = opened.problem;
  size_t lacking = 0;
  ProgressMeter meter("searching", opened.points.size(), 0);
  for (const OpenedPoint& point : opened.points) {
    const absl::Status searched =
        ForEachFileOfPoint(point, options.query, [&](control::ListedFile file) {
          if (versions.size() > kMaxFoundVersions) return;
          const FileVersions::key_type key = VersionKeyOf(file);
          versions.try_emplace(key, std::move(file))
              .first->second.points.push_back(&point.manifest);
        });
    if (versions.size() > kMaxFoundVersions) {
      return absl::InvalidArgumentError(
          absl::StrCat("over ", kMaxFoundVersions,
                       " files match: narrow the search, or name one recovery point"));
    }
    if (absl::IsNotFound(searched)) {
      if (++lacking == opened.points.size()) return searched;
    } else if (absl::IsDataLoss(searched)) {
      problem.Update(searched);
    } else {
      OPENEFS_RETURN_IF_ERROR(searched);
    }
    meter.Add(1, 0);
  }
  meter.ClearLine();
  for (const auto& [key, version] : versions) PrintVersion(version, options.json);
  return problem.ok() && versions.empty() ? NothingMatches(options) : problem;
}

absl::Status RunBackupFind(const BrowseOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const OpenedPoints opened, OpenPoints(options));
  const bool names_point =
      opened.points.size() == 1 && options.point.ends_with(opened.points.front().manifest.id());
  return names_point ? FindInOnePoint(opened.points.front(), options)
                     : FindInAllPoints(opened, options);
}

}  // namespace

void AddBackupFindCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BrowseOptions>();
  CLI::App* command = backup.add_subcommand("find", "Search recovery points for files by name");
  AddBrowseOptions(*command, "A file system, for all its recovery points, or the id or ARN of one",
                   options.get());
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
