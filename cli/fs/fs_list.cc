// `openefs fs list`: the file systems of a cluster.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/table.h"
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

absl::Status List(EfsCalls& calls, bool as_json, bool quiet) {
  const auto all = calls.List("DescribeFileSystems", "FileSystems", {});
  if (!all.ok()) return all.status();
  if (as_json) {
    PrintJson(*all);
    return absl::OkStatus();
  }
  if (quiet) {
    for (const auto& each : *all) std::printf("%s\n", TextOf(each, "FileSystemId").c_str());
    return absl::OkStatus();
  }
  const bool has_claims =
      std::ranges::any_of(*all, [](const auto& each) { return !ClaimCell(each).empty(); });
  std::vector<std::string> row = {"ID", "NAME", "STATE", "BYTES", "MOUNT TARGETS"};
  if (has_claims) row.emplace_back("CLAIM");
  Table table(row);
  for (const boost::json::value& each : *all) {
    row = {TextOf(each, "FileSystemId"), TextOf(each, "Name"), TextOf(each, "LifeCycleState"),
           SizeOf(each), TextOf(each, "NumberOfMountTargets")};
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
