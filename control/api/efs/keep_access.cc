#include "control/api/efs/keep_access.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/api/efs/mount_target_places.h"
#include "control/api/efs/procedure.h"
#include "control/api/efs/resources.h"
#include "control/api/efs/security_groups.h"
#include "control/core/resources/security_groups.h"

namespace openefs::control::efs {
namespace {

pb::AttachedGroups SharedGroups(const std::vector<pb::EfsMountTarget>& targets) {
  pb::AttachedGroups shared;
  for (const std::string& group : targets.front().security_groups()) {
    const auto has_group = [&](const pb::EfsMountTarget& target) {
      return std::ranges::count(target.security_groups(), group) > 0;
    };
    if (std::ranges::all_of(targets, has_group)) shared.add_security_groups(group);
  }
  shared.set_default_group_named(
      std::ranges::all_of(targets, &pb::EfsMountTarget::default_group_named));
  return shared;
}

// Nothing: there is no restriction to keep. A former default group does not count, because the file
// system may have been restricted since.
std::optional<pb::AttachedGroups> GroupsToKeep(const Call& call, const std::string& file_system,
                                               const std::string& access_point) {
  const auto others = MountTargetsLeadingTo(call, file_system, access_point);
  if (!others.empty()) return SharedGroups(others);
  const pb::AttachedGroups former =
      access_point.empty()
          ? FindFileSystem(call, file_system).value_or(pb::EfsFileSystem()).former_groups()
          : FindAccessPoint(call, access_point).value_or(pb::EfsAccessPoint()).former_groups();
  const auto& groups = former.security_groups();
  if (groups.empty() || std::ranges::count(groups, DefaultSecurityGroupId(call.caller.account)) > 0)
    return std::nullopt;
  return former;
}

ApiError GroupsNeeded(const std::string& file_system, const std::string& why) {
  return {400,
          "SecurityGroupsNeeded",
          absl::StrCat("Name the security groups of the new mount target of '", file_system,
                       "': ", why, "."),
          {}};
}

}  // namespace

std::optional<ApiError> KeepAccess(const Call& call, pb::EfsMountTarget* mount_target) {
  const std::string& id = mount_target->file_system();
  auto kept = GroupsToKeep(call, id, mount_target->access_point());
  if (!kept && !mount_target->access_point().empty()) kept = GroupsToKeep(call, id, "");
  boost::json::object members = call.input.members();
  members.erase("KeepAccess");
  if (kept) {
    const auto& groups = kept->security_groups();
    if (groups.empty()) return GroupsNeeded(id, "its other mount targets have none in common");
    for (const std::string& group : groups) {
      if (!FindSecurityGroup(call.records, call.caller.account, group))
        return GroupsNeeded(id, "its last one had " + group + ", which was deleted");
    }
    members["SecurityGroups"] = boost::json::array(groups.begin(), groups.end());
  }
  if (auto error = AuthorizeStep(call, "CreateMountTarget", members)) return error;
  const Input input(&members);
  if (auto error = SetSecurityGroups(
          {call.services, call.caller, input, call.records, call.fresh_id}, mount_target)) {
    return error;
  }
  // Naming the default group would end the limits that a copy has inherited.
  if (kept && !kept->default_group_named()) mount_target->clear_default_group_named();
  return std::nullopt;
}

}  // namespace openefs::control::efs
