// `openefs mount-target delete`: takes an address away from a file system.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"

namespace openefs::cli {
namespace {

struct DeleteMountTargetOptions : EfsOptions {
  std::string id;
};

}  // namespace

void AddMountTargetDeleteCommand(CLI::App& mount_target, int* exit_code) {
  auto options = std::make_shared<DeleteMountTargetOptions>();
  CLI::App* remove =
      mount_target.add_subcommand("delete", "Delete a mount target, disconnecting its clients");
  remove->add_option("id", options->id, "fsmt-...")->required();
  AddEfsOptions(*remove, options.get());
  remove->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) {
      return calls.Call("DeleteMountTarget", {{"MountTargetId", options->id}}).status();
    });
  });
}

}  // namespace openefs::cli
