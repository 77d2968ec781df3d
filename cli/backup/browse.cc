#include "cli/backup/browse.h"

#include <sys/stat.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cstdio>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "cli/backup/backup_calls.h"
#include "cli/input/cluster_location.h"
#include "cli/input/not_empty.h"
#include "cli/input/store_flags.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "cli/output/terminal.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/api/backup/describe_file.h"
#include "control/backup/engine/point_rows.h"
#include "control/backup/service/recovery_points.h"
#include "control/backup/service/series.h"
#include "control/health/status/phrases.h"
#include "host/connection/find_root_key.h"
#include "metadata/contract/change_rows.h"

namespace openefs::cli {
namespace {

absl::StatusOr<OpenedPoint> OpenPointInStore(const BrowseOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const control::UnlockedStore store, UnlockStore(options.store));
  OPENEFS_ASSIGN_OR_RETURN(auto manifest,
                           FindNewestManifest(store.repository, options.point, Terminal()));
  return OpenedPoint{store.repository, std::move(manifest)};
}

// The id of the file system's newest point, or an empty string. A deleted one goes by its last
// name.
absl::StatusOr<std::string> NewestPointOf(EfsCalls& calls, const std::string& id_or_name) {
  const absl::StatusOr<std::string> id = calls.FindFileSystem(id_or_name);
  if (!id.ok() && !absl::IsNotFound(id.status())) return id.status();
  OPENEFS_ASSIGN_OR_RETURN(const auto sources, calls.List("ListProtectedResources", "Results", {}));
  std::string point;
  for (const boost::json::value& source : sources) {
    if (id.ok() ? IdInArn(source, "ResourceArn") != *id
                : TextOf(source, "ResourceName") != id_or_name)
      continue;
    if (!point.empty())
      return absl::InvalidArgumentError("several file systems were named " + id_or_name +
                                        ": use an id");
    point = IdInArn(source, "LastRecoveryPointArn");
  }
  return point;
}

absl::StatusOr<OpenedPoints> OpenPointsInStore(const BrowseOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const control::UnlockedStore store, UnlockStore(options.store));
  OpenedPoints opened;
  opened.problem = ForEachManifest(store.repository, options.point, Terminal(),
                                   [&](const pb::BackupManifest& manifest) {
                                     opened.points.push_back({store.repository, manifest});
                                     return absl::OkStatus();
                                   });
  if (opened.points.empty()) return opened.problem;
  return opened;
}

// The point that is named, or else the newest point of that file system, or all its points.
absl::StatusOr<std::vector<pb::RecoveryPoint>> FindPointRecords(EfsCalls& calls,
                                                                const std::string& name, bool all) {
  control::Draft draft(calls.records(), /*again=*/false);
  auto point = control::FindRecoveryPoint(draft, calls.account(), name.substr(name.rfind(':') + 1));
  if (point) return std::vector{*point};
  OPENEFS_ASSIGN_OR_RETURN(const std::string newest, NewestPointOf(calls, name));
  point = control::FindRecoveryPoint(draft, calls.account(), newest);
  OPENEFS_RETURN_IF_ERROR(draft.status());
  if (!point) {
    return absl::NotFoundError("there is no recovery point for " + name +
                               ": see `openefs backup list`");
  }
  if (!all) return std::vector{*point};
  return control::ListPointsOfSource(calls.records(), control::BackupSeries::Of(*point));
}

absl::StatusOr<OpenedPoints> OpenPointsInCluster(const BrowseOptions& options, bool all) {
  if (!IsValidUtf8(options.point))
    return absl::InvalidArgumentError(options.point + " is not valid UTF-8");
  OPENEFS_ASSIGN_OR_RETURN(const auto calls, EfsCalls::Connect(options.location, options.account));
  OPENEFS_ASSIGN_OR_RETURN(const auto records, FindPointRecords(*calls, options.point, all));
  OPENEFS_ASSIGN_OR_RETURN(const RootKeyPtr root_key,
                           FindRootKey(options.location, calls->records()));
  const auto open_store = [&](const std::string& id) -> absl::StatusOr<control::Repository> {
    OPENEFS_ASSIGN_OR_RETURN(const auto store, control::FindBackupStore(calls->records(), id));
    return control::OpenBackupStore(store, root_key.get(), std::make_shared<StopSignal>());
  };
  std::map<std::string, absl::StatusOr<control::Repository>> stores;
  std::set<std::string> reported;  // a missing store fails all its points alike
  OpenedPoints opened;
  for (const pb::RecoveryPoint& point : records) {
    if (!stores.contains(point.store())) stores.emplace(point.store(), open_store(point.store()));
    const absl::StatusOr<control::Repository>& store = stores.at(point.store());
    auto manifest = store.ok() ? store->ReadManifest({point.source().id(), point.id()})
                               : absl::StatusOr<pb::BackupManifest>(store.status());
    if (manifest.ok()) {
      opened.points.push_back({*store, *std::move(manifest)});
      continue;
    }
    if (records.size() == 1) return manifest.status();
    if (reported.emplace(manifest.status().message()).second)
      ReportError(absl::DataLossError(absl::StrCat(point.id(), ": ", manifest.status().message())));
    opened.problem = absl::DataLossError("some recovery points could not be searched");
  }
  return opened;
}

std::string SymbolicMode(pb::InodeRecord record) {
  metadata::RestoreMask(&record);
  constexpr char kTypeLetters[] = "?-dlpsbc";
  static_assert(sizeof(kTypeLetters) == pb::FileType_ARRAYSIZE + 1);
  std::string text = "rwxrwxrwx";
  for (size_t i = 0; i < text.size(); ++i) {
    if ((record.mode() & (S_IRUSR >> i)) == 0) text[i] = '-';
  }
  if ((record.mode() & S_ISUID) != 0) text[2] = text[2] == 'x' ? 's' : 'S';
  if ((record.mode() & S_ISGID) != 0) text[5] = text[5] == 'x' ? 's' : 'S';
  if ((record.mode() & S_ISVTX) != 0) text[8] = text[8] == 'x' ? 't' : 'T';
  return kTypeLetters[record.type()] + text +
         (record.has_acl() || record.has_default_acl() ? "+" : "");
}

}  // namespace

void AddBrowseOptions(CLI::App& command, const char* point_help, BrowseOptions* options) {
  command.add_option("point", options->point, point_help)->required()->check(NotEmpty);
  command.add_flag("--json", options->json, "Print one JSON object for each file");
  AddClusterLocationOptions(command, &options->location);
  AddAccountOption(command, options);
  CLI::Option* store =
      command
          .add_option("--store", options->store.url,
                      "Read this directory or s3://BUCKET[/PREFIX], without a cluster")
          ->check(NotEmpty);
  store->needs(AddRecoveryKeyOption(command, &options->store)->needs(store));
  for (CLI::Option* option : AddS3Options(command, &options->store)) option->needs(store);
  AddAsOfOption(command, &options->store)->needs(store);
}

absl::StatusOr<OpenedPoint> OpenPoint(const BrowseOptions& options) {
  if (!options.store.url.empty()) return OpenPointInStore(options);
  OPENEFS_ASSIGN_OR_RETURN(OpenedPoints opened, OpenPointsInCluster(options, /*all=*/false));
  return std::move(opened.points.front());
}

absl::StatusOr<OpenedPoints> OpenPoints(const BrowseOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(OpenedPoints opened, options.store.url.empty()
                                                    ? OpenPointsInCluster(options, /*all=*/true)
                                                    : OpenPointsInStore(options));
  std::ranges::stable_sort(opened.points, std::greater(),
                           [](const OpenedPoint& point) { return point.manifest.created_ms(); });
  return opened;
}

absl::Status ForEachFileOfPoint(const OpenedPoint& point, const control::FileQuery& query,
                                absl::FunctionRef<void(control::ListedFile)> visit) {
  OPENEFS_RETURN_IF_ERROR(control::CheckRowFormat(point.manifest));
  if (const uint64_t lost = point.manifest.lost_files().count(); lost > 0) {
    absl::FPrintF(stderr, "recovery point %s is partial: it lacks data of %s\n",
                  point.manifest.id(), control::Counted(lost, "file"));
  }
  control::PointFiles files(point.repository, point.manifest);
  control::FileLister lister(&files, query);
  OPENEFS_RETURN_IF_ERROR(lister.Start());
  uint64_t damaged = 0;
  while (!lister.done()) {
    OPENEFS_ASSIGN_OR_RETURN(std::optional<control::ListedFile> file, lister.Advance());
    if (!file.has_value()) continue;
    if (file->record.ok()) {
      visit(*std::move(file));
    } else {
      ReportError(absl::DataLossError(
          absl::StrCat(EscapeUnprintable(file->path), ": ", file->record.status().message())));
      ++damaged;
    }
  }
  if (damaged == 0) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("the listing is incomplete; damaged paths: ", damaged));
}

std::string ListedFileLine(const control::ListedFile& file) {
  const pb::InodeRecord& record = *file.record;
  const absl::Time modified = absl::FromUnixSeconds(record.mtime().seconds());
  return absl::StrFormat(
      "%-11s%5d %5d %12s %s %s%s", SymbolicMode(record), record.uid(), record.gid(),
      record.type() == pb::REGULAR ? absl::StrCat(record.size()) : "-",
      absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", modified, absl::UTCTimeZone()), file.path,
      record.type() == pb::SYMLINK ? " -> " + record.symlink_target() : "");
}

void PrintListedFile(const control::ListedFile& file, bool json) {
  SafePrintf("%s\n", json ? boost::json::serialize(control::backup::DescribeFile(file))
                          : ListedFileLine(file));
}

}  // namespace openefs::cli
