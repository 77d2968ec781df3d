// `openefs fs list`: the file systems of a cluster.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/connection/efs_command.h"
#include "cli/input/command.h"
#include "cli/legacy/file_systems.h"
#include "cli/output/table.h"

namespace openefs::cli {
namespace {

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
  Table table({"ID", "NAME", "STATE", "BYTES", "MOUNT TARGETS"});
  for (const boost::json::value& each : *all) {
    table.Add({TextOf(each, "FileSystemId"), TextOf(each, "Name"), TextOf(each, "LifeCycleState"),
               SizeOf(each), TextOf(each, "NumberOfMountTargets")});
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
    *exit_code = legacy::RunWithOrWithoutApi(
        *options, [&](EfsCalls& calls) { return List(calls, options->json, *quiet); },
        [&](metadata::MetadataClient& client) {
          return legacy::ListFileSystems(client, *options);
        });
  });
}

}  // namespace openefs::cli
