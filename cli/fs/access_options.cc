#include "cli/fs/access_options.h"

#include <optional>

#include "cli/input/efs_command.h"
#include "cli/input/network_option.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

void AddOppositeFlags(CLI::App& command, const char* on, const char* on_help, const char* off,
                      const char* off_help, std::optional<bool>* value) {
  const auto add = [&](const char* flag, const char* help, bool meaning) {
    return command
        .add_flag_callback(
            flag, [value, meaning] { *value = meaning; }, help)
        ->disable_flag_override();
  };
  CLI::Option* const first = add(on, on_help, true);
  add(off, off_help, false)->excludes(first);
}

}  // namespace

void AddAccessOptions(CLI::App& command, control::Restrictions* restrictions) {
  command
      .add_option("--allow", restrictions->networks,
                  "The only networks and addresses that may mount it, such as "
                  "10.0.1.0/24,10.0.2.7. They replace the security groups of its mount targets")
      ->allow_extra_args(false)
      ->delimiter(',')
      ->transform(CLI::Validator(ParseNetworkOption, "NETWORK"));
  AddOppositeFlags(command, "--read-only", "Let no client write", "--read-write",
                   "Undo --read-only", &restrictions->read_only);
  AddOppositeFlags(command, "--root-squash", "Treat the clients' root as the user nobody",
                   "--no-root-squash", "Undo --root-squash", &restrictions->root_squash);
}

absl::StatusOr<std::string> AccessSummaryOf(EfsCalls& calls, const std::string& id) {
  OPENEFS_ASSIGN_OR_RETURN(const auto access, calls.Call("DescribeAccess", {{"FileSystemId", id}}));
  return TextOf(access, "Summary");
}

}  // namespace openefs::cli
