#include "cli/backup/browse.h"

#include <sys/stat.h>

#include <boost/json/serialize.hpp>
#include <cstdio>
#include <memory>
#include <optional>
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
#include "control/health/status/phrases.h"
#include "host/connection/find_root_key.h"

namespace openefs::cli {
namespace {

struct OpenedPoint {
  control::Repository repository;
  pb::BackupManifest manifest;
};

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

absl::StatusOr<OpenedPoint> OpenPointInCluster(const BrowseOptions& options) {
  if (!IsValidUtf8(options.point))
    return absl::InvalidArgumentError(options.point + " is not valid UTF-8");
  OPENEFS_ASSIGN_OR_RETURN(const auto calls, EfsCalls::Connect(options.location, options.account));
  control::Draft draft(calls->records(), /*again=*/false);
  auto point = control::FindRecoveryPoint(draft, options.account,
                                          options.point.substr(options.point.rfind(':') + 1));
  if (!point) {
    OPENEFS_ASSIGN_OR_RETURN(const std::string newest, NewestPointOf(*calls, options.point));
    point = control::FindRecoveryPoint(draft, options.account, newest);
  }
  OPENEFS_RETURN_IF_ERROR(draft.status());
  if (!point)
    return absl::NotFoundError("there is no recovery point for " + options.point +
                               ": see `openefs backup list`");
  OPENEFS_ASSIGN_OR_RETURN(const RootKeyPtr root_key,
                           FindRootKey(options.location, calls->records()));
  OPENEFS_ASSIGN_OR_RETURN(const auto store,
                           control::FindBackupStore(calls->records(), point->store()));
  OPENEFS_ASSIGN_OR_RETURN(
      const control::Repository repository,
      control::OpenBackupStore(store, root_key.get(), std::make_shared<StopSignal>()));
  OPENEFS_ASSIGN_OR_RETURN(auto manifest,
                           repository.ReadManifest({point->source().id(), point->id()}));
  return OpenedPoint{repository, std::move(manifest)};
}

std::string SymbolicMode(const pb::InodeRecord& record) {
  constexpr char kTypeLetters[] = "?-dlpsbc";
  static_assert(sizeof(kTypeLetters) == pb::FileType_ARRAYSIZE + 1);
  std::string text = "rwxrwxrwx";
  for (size_t i = 0; i < text.size(); ++i) {
    if ((record.mode() & (S_IRUSR >> i)) == 0) text[i] = '-';
  }
  if ((record.mode() & S_ISUID) != 0) text[2] = text[2] == 'x' ? 's' : 'S';
  if ((record.mode() & S_ISGID) != 0) text[5] = text[5] == 'x' ? 's' : 'S';
  if ((record.mode() & S_ISVTX) != 0) text[8] = text[8] == 'x' ? 't' : 'T';
  return kTypeLetters[record.type()] + text;
}

}  // namespace

void AddBrowseOptions(CLI::App& command, BrowseOptions* options) {
  command
      .add_option("point", options->point,
                  "Id or ARN of a recovery point, or a file system for its newest")
      ->required()
      ->check(NotEmpty);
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

absl::Status ForEachFileOfPoint(const BrowseOptions& options,
                                absl::FunctionRef<void(control::ListedFile)> visit) {
  const auto open = options.store.url.empty() ? OpenPointInCluster : OpenPointInStore;
  OPENEFS_ASSIGN_OR_RETURN(const OpenedPoint point, open(options));
  OPENEFS_RETURN_IF_ERROR(control::CheckRowFormat(point.manifest));
  if (const uint64_t lost = point.manifest.lost_files().count(); lost > 0) {
    absl::FPrintF(stderr, "this recovery point is partial: it lacks data of %s\n",
                  control::Counted(lost, "file"));
  }
  control::PointFiles files(point.repository, point.manifest);
  control::FileLister lister(&files, options.query);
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

void PrintListedFile(const control::ListedFile& file, bool json) {
  if (json) return SafePrintf("%s\n", boost::json::serialize(control::backup::DescribeFile(file)));
  const pb::InodeRecord& record = *file.record;
  const absl::Time modified = absl::FromUnixSeconds(record.mtime().seconds());
  SafePrintf("%s %5d %5d %12s %s %s%s\n", SymbolicMode(record), record.uid(), record.gid(),
             record.type() == pb::REGULAR ? absl::StrCat(record.size()) : "-",
             absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", modified, absl::UTCTimeZone()), file.path,
             record.type() == pb::SYMLINK ? " -> " + record.symlink_target() : "");
}

}  // namespace openefs::cli
