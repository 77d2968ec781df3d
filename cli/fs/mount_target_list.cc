// `openefs mount-target list`: the addresses of a file system.
#include <CLI/CLI.hpp>
#include <memory>

#include "absl/strings/str_join.h"
#include "cli/fs/address_type.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/table.h"

namespace openefs::cli {
namespace {

struct ListMountTargetsOptions : EfsOptions {
  std::string file_system;
};

absl::Status List(EfsCalls& calls, const ListMountTargetsOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  const auto all = calls.List("DescribeMountTargets", "MountTargets",
                              {{"FileSystemId", *id}, {"WithAccessPoints", true}});
  if (!all.ok()) return all.status();
  if (options.json) {
    PrintJson(*all);
    return absl::OkStatus();
  }
  Table table({"ID", "ZONE", "ADDRESS", "STATE", "ACCESS POINT"});
  for (const boost::json::value& each : *all) {
    table.Add({TextOf(each, "MountTargetId"), TextOf(each, "AvailabilityZoneName"),
               absl::StrJoin(AddressesOfTarget(each), ","), TextOf(each, "LifeCycleState"),
               TextOf(each, "AccessPointId")});
  }
  table.Print();
  return absl::OkStatus();
}

}  // namespace

void AddMountTargetListCommand(CLI::App& mount_target, int* exit_code) {
  auto options = std::make_shared<ListMountTargetsOptions>();
  CLI::App* list = mount_target.add_subcommand("list", "List the mount targets of a file system");
  list->add_option("file-system", options->file_system, "Id or name")->required();
  AddEfsOptions(*list, options.get());
  list->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) { return List(calls, *options); });
  });
}

}  // namespace openefs::cli
