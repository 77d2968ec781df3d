// `openefs user-groups list`: the uploaded groups of users.
#include <CLI/CLI.hpp>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/table.h"
#include "cli/user_groups/owners.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

struct ListUserGroupsOptions : EfsOptions {
  std::optional<std::string> user;
};

absl::Status RunUserGroupsList(EfsCalls& calls, const ListUserGroupsOptions& options) {
  boost::json::object request;
  if (options.user) {
    OPENEFS_ASSIGN_OR_RETURN(request["Uid"], FindOwnerId(calls, OwnerKind::kUser, *options.user));
  }
  OPENEFS_ASSIGN_OR_RETURN(const auto users, calls.List("DescribeUserGroups", "Users", request));
  if (options.json) {
    PrintJson(users);
    return absl::OkStatus();
  }
  const auto append = [](std::string* text, const boost::json::value& gid) {
    text->append(ToText(gid));
  };
  Table table({"UID", "GROUPS", "GIDS"});
  for (const boost::json::value& user : users) {
    const boost::json::array& gids = user.at("Gids").as_array();
    table.Add({OwnerTextOf(user), absl::StrCat(gids.size()), absl::StrJoin(gids, ",", append)});
  }
  table.Print();
  return absl::OkStatus();
}

}  // namespace

void AddUserGroupsListCommand(CLI::App& user_groups, int* exit_code) {
  auto options = std::make_shared<ListUserGroupsOptions>();
  CLI::App* command =
      user_groups.add_subcommand("list", "List the users who are in more than 16 groups");
  command->add_option("--user", options->user, "Only this user, by name or id");
  AddEfsOptions(*command, options.get());
  AddAccountOption(*command, options.get());
  command->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options,
                               [&](EfsCalls& calls) { return RunUserGroupsList(calls, *options); });
  });
}

}  // namespace openefs::cli
