// `openefs access-point list`: the access points of a file system.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/table.h"

namespace openefs::cli {
namespace {

struct ListAccessPointsOptions : EfsOptions {
  std::string file_system;
};

std::string UserOf(const boost::json::value& access_point) {
  const boost::json::value* user = access_point.as_object().if_contains("PosixUser");
  return user == nullptr ? "the client's" : TextOf(*user, "Uid") + ":" + TextOf(*user, "Gid");
}

absl::Status List(EfsCalls& calls, const ListAccessPointsOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  const auto all = calls.List("DescribeAccessPoints", "AccessPoints", {{"FileSystemId", *id}});
  if (!all.ok()) return all.status();
  if (options.json) {
    PrintJson(*all);
    return absl::OkStatus();
  }
  Table table({"ID", "NAME", "DIRECTORY", "USER"});
  for (const boost::json::value& each : *all) {
    table.Add({TextOf(each, "AccessPointId"), TextOf(each, "Name"),
               TextOf(each.at("RootDirectory"), "Path"), UserOf(each)});
  }
  table.Print();
  return absl::OkStatus();
}

}  // namespace

void AddAccessPointListCommand(CLI::App& access_point, int* exit_code) {
  auto options = std::make_shared<ListAccessPointsOptions>();
  CLI::App* list = access_point.add_subcommand("list", "List the access points of a file system");
  list->add_option("file-system", options->file_system, "Id or name")->required();
  AddEfsOptions(*list, options.get());
  list->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) { return List(calls, *options); });
  });
}

}  // namespace openefs::cli
