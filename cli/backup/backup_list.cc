// `openefs backup list`: recovery points, also of file systems that no longer exist.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/array.hpp>
#include <memory>
#include <string>
#include <vector>

#include "cli/backup/backup_calls.h"
#include "cli/input/command.h"
#include "cli/output/table.h"

namespace openefs::cli {
namespace {

struct BackupListOptions : EfsOptions {
  std::string file_system;
};

absl::StatusOr<boost::json::array> ListPointsOfFileSystem(EfsCalls& calls,
                                                          const std::string& wanted) {
  auto sources = calls.List("ListProtectedResources", "Results", {});
  if (!sources.ok()) return sources;
  // It may have been renamed or deleted since its last backup.
  const auto current =
      wanted.empty() ? absl::StatusOr<std::string>(wanted) : calls.FindFileSystem(wanted);
  boost::json::array all;
  for (const boost::json::value& source : *sources) {
    if (!wanted.empty() && TextOf(source, "ResourceName") != wanted &&
        IdInArn(source, "ResourceArn") != current.value_or(""))
      continue;
    auto points = calls.List("ListRecoveryPointsByResource", "RecoveryPoints",
                             {{"ResourceArn", source.at("ResourceArn")}});
    if (!points.ok()) return points;
    all.insert(all.end(), points->begin(), points->end());
  }
  if (all.empty() && !current.ok()) return current.status();
  return all;
}

std::string PointStatusCell(const boost::json::object& point) {
  std::string text = point.contains("Damaged") ? "DAMAGED" : TextOf(point, "Status");
  if (point.contains("Retained")) text += ", retained";
  if (point.contains("LastVerifiedDate"))
    text += ", checked " + BackupTimeOf(point, "LastVerifiedDate");
  return text;
}

absl::Status RunBackupList(EfsCalls& calls, const BackupListOptions& options) {
  const auto points = ListPointsOfFileSystem(calls, options.file_system);
  if (!points.ok()) return points.status();
  if (options.json) {
    PrintJson(*points);
    return absl::OkStatus();
  }
  const bool has_claims = std::ranges::any_of(
      *points, [](const auto& point) { return !TextOf(point, "Claim").empty(); });
  std::vector<std::string> row = {"RECOVERY POINT", "FILE SYSTEM", "NAME",  "TAKEN (UTC)",
                                  "SIZE",           "EXPIRES",     "VAULT", "STATUS"};
  if (has_claims) row.emplace_back("CLAIM");
  Table table(row);
  for (const boost::json::value& point : *points) {
    row = {IdInArn(point, "RecoveryPointArn"),
           IdInArn(point, "ResourceArn"),
           TextOf(point, "ResourceName"),
           BackupTimeOf(point, "CreationDate"),
           BackupBytesOf(point, "BackupSizeInBytes"),
           BackupTimeOf(point.at("CalculatedLifecycle"), "DeleteAt"),
           TextOf(point, "BackupVaultName"),
           PointStatusCell(point.as_object())};
    if (has_claims) row.push_back(TextOf(point, "Claim"));
    table.Add(row);
  }
  table.Print();
  return absl::OkStatus();
}

}  // namespace

void AddBackupListCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BackupListOptions>();
  CLI::App* command = backup.add_subcommand("list", "List recovery points");
  command->add_option("file-system", options->file_system, "Id or name (default: all)");
  AddEfsOptions(*command, options.get());
  AddAccountOption(*command, options.get());
  command->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunBackupList(calls, *options); });
  });
}

}  // namespace openefs::cli
