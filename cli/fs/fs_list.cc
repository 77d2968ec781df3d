// `openefs fs list`: the file systems of a cluster.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cli/backup/backup_calls.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/table.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/volume_tags.h"

namespace openefs::cli {
namespace {

std::string ClaimCell(const boost::json::value& description) {
  pb::EfsFileSystem file_system;
  file_system.set_creation_token(TextOf(description, "CreationToken"));
  for (const boost::json::value& each : description.at("Tags").as_array()) {
    pb::EfsTag& tag = *file_system.add_tags();
    tag.set_key(TextOf(each, "Key"));
    tag.set_value(TextOf(each, "Value"));
  }
  return VolumeClaimOf(file_system) + (IsKeptForSnapshots(file_system) ? " (deleted)" : "");
}

absl::Status AddLastGoodBackups(EfsCalls& calls, boost::json::array& file_systems) {
  OPENEFS_ASSIGN_OR_RETURN(const auto sources, calls.List("ListProtectedResources", "Results", {}));
  std::map<std::string, boost::json::value> times;
  for (const boost::json::value& source : sources) {
    if (const boost::json::value* time = source.as_object().if_contains("LastGoodBackupTime"))
      times[IdInArn(source, "ResourceArn")] = *time;
  }
  for (boost::json::value& each : file_systems) {
    if (const auto time = times.find(TextOf(each, "FileSystemId")); time != times.end())
      each.as_object()["LastGoodBackupTime"] = time->second;
  }
  return absl::OkStatus();
}

absl::Status List(EfsCalls& calls, bool as_json, bool quiet) {
  auto all = calls.List("DescribeFileSystems", "FileSystems", {});
  if (!all.ok()) return all.status();
  if (quiet) {
    for (const auto& each : *all) std::printf("%s\n", TextOf(each, "FileSystemId").c_str());
    return absl::OkStatus();
  }
  OPENEFS_RETURN_IF_ERROR(AddLastGoodBackups(calls, *all));
  if (as_json) {
    PrintJson(*all);
    return absl::OkStatus();
  }
  const bool has_claims =
      std::ranges::any_of(*all, [](const auto& each) { return !ClaimCell(each).empty(); });
  std::vector<std::string> row = {"ID",    "NAME",          "STATE",
                                  "BYTES", "MOUNT TARGETS", "LAST GOOD BACKUP (UTC)"};
  if (has_claims) row.emplace_back("CLAIM");
  Table table(row);
  for (const boost::json::value& each : *all) {
    row = {TextOf(each, "FileSystemId"),         TextOf(each, "Name"),
           TextOf(each, "LifeCycleState"),       SizeOf(each),
           TextOf(each, "NumberOfMountTargets"), BackupTimeOf(each, "LastGoodBackupTime")};
    if (has_claims) row.push_back(ClaimCell(each));
    table.Add(row);
  }
  table.Print();
  return absl::OkStatus();
}

}  // namespace

void AddFsListCommand(CLI::App& fs, int* exit_code) {
  auto options = std::make_shared<EfsOptions>();
  CLI::App* list = fs.add_subcommand("list", "List file systems");
  AddEfsOptions(*list, options.get());
  AddAccountOption(*list, options.get());
  auto quiet = std::make_shared<bool>(false);
  list->add_flag("-q,--quiet", *quiet, "Print only the ids")->excludes("--json");
  list->callback([options, quiet, exit_code] {
    *exit_code = RunEfsCommand(*options,
                               [&](EfsCalls& calls) { return List(calls, options->json, *quiet); });
  });
}

}  // namespace openefs::cli
