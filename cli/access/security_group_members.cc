// `openefs security-group members`: the clients that a rule admits when its source is this group.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/input/not_empty.h"
#include "cli/output/notice.h"
#include "control/core/records/typed_records.h"

namespace openefs::cli {
namespace {

struct GroupMembersOptions : EfsOptions {
  std::string group;
  std::vector<std::string> members;
  bool clear = false;
};

// Members look like a list of allowed clients, but they mean nothing without such a rule.
void WarnIfNoRuleNames(EfsCalls& calls, const std::string& id) {
  const auto groups = control::ListTyped<pb::EfsSecurityGroup>(
      calls.records(), efs_keys::SecurityGroups(calls.account()));
  const auto names_it = [&](const pb::EfsSecurityGroup& group) {
    return std::ranges::count(group.ingress(), id, &pb::EfsSecurityGroup::Rule::referenced_group) >
           0;
  };
  if (!groups.ok() || std::ranges::any_of(*groups, names_it)) return;
  PrintNotice(
      "warning: no rule has this group as its source, so its members neither admit nor refuse "
      "anybody. To restrict a file system, see --allow in `openefs fs update --help`.");
}

absl::Status RunGroupMembers(EfsCalls& calls, const GroupMembersOptions& options) {
  const auto id = calls.FindSecurityGroup(options.group);
  if (!id.ok()) return id.status();
  boost::json::object request = {{"SecurityGroup", *id}};
  const bool changes = options.clear || !options.members.empty();
  if (changes) {
    request["Members"] = boost::json::array(options.members.begin(), options.members.end());
  }
  const auto reply =
      calls.Call(changes ? "PutSecurityGroupMembers" : "DescribeSecurityGroupMembers", request);
  if (!reply.ok()) return reply.status();
  if (!options.members.empty()) WarnIfNoRuleNames(calls, *id);
  if (options.json) {
    PrintJson(*reply);
    return absl::OkStatus();
  }
  for (const auto& member : reply->at("Members").as_array()) {
    std::printf("%s\n", ToText(member).c_str());
  }
  return absl::OkStatus();
}

}  // namespace

void AddSecurityGroupMembersCommand(CLI::App& security_group, int* exit_code) {
  auto options = std::make_shared<GroupMembersOptions>();
  CLI::App* members = security_group.add_subcommand(
      "members", "Show or set the client addresses that belong to a security group");
  members->add_option("group", options->group, "Id or name")->required();
  CLI::Option* set = members
                         ->add_option("--set", options->members,
                                      "Replace the members: IP addresses and CIDR blocks")
                         ->delimiter(',')
                         ->check(NotEmpty);
  members->add_flag("--clear", options->clear, "Remove all members")->excludes(set);
  AddEfsOptions(*members, options.get());
  members->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunGroupMembers(calls, *options); });
  });
}

}  // namespace openefs::cli
