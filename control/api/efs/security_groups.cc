#include "control/api/efs/security_groups.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "control/core/resources/security_groups.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {

ApiError SecurityGroupNotFound(const std::string& id) {
  return {400, "SecurityGroupNotFound", "Security group '" + id + "' does not exist.", {}};
}

std::optional<ApiError> SetSecurityGroups(const Call& call, pb::EfsMountTarget* mount_target) {
  const std::string& account = call.caller.account;
  const std::vector<std::string> named = call.input.Texts("SecurityGroups");
  std::set<std::string> groups(named.begin(), named.end());
  mount_target->set_default_group_named(groups.contains(DefaultSecurityGroupId(account)));
  const std::string own = OwnSecurityGroupId(mount_target->file_system());
  if (groups.empty() && FindSecurityGroup(call.records, account, own)) groups.insert(own);
  if (groups.empty()) groups.insert(DefaultSecurityGroupId(account));
  const uint32_t most = call.services.limits.security_groups;
  if (groups.size() > most) {
    return ApiError{400,
                    "SecurityGroupLimitExceeded",
                    absl::StrCat("SecurityGroups must not have more than ", most, " items."),
                    {}};
  }
  mount_target->clear_security_groups();
  for (const std::string& id : groups) {
    if (!FindSecurityGroup(call.records, account, id)) {
      return SecurityGroupNotFound(id);
    }
    mount_target->add_security_groups(id);
  }
  if (!mount_target->ipv6_address().empty() && groups.contains(DefaultSecurityGroupId(account)))
    OpenDefaultGroupToIpv6(call.records, account);
  call.records.PutText(efs_keys::SecurityGroupUse(account), call.fresh_id);
  return std::nullopt;
}

std::vector<std::string> FindEmptySourceGroups(const Call& call,
                                               const pb::EfsMountTarget& mount_target) {
  const std::string prefix = efs_keys::SecurityGroups(mount_target.account());
  const auto read = [&](const auto& ids) {
    std::vector<std::string> keys;
    for (const std::string& id : ids) keys.push_back(prefix + id);
    return keys.empty() ? std::vector<metadata::Record>() : call.records.Look(keys);
  };
  std::set<std::string> sources;
  for (const metadata::Record& record : read(mount_target.security_groups())) {
    const auto group = call.records.Parse<pb::EfsSecurityGroup>(record);
    if (!group) continue;
    for (const auto& rule : group->ingress()) sources.insert(rule.referenced_group());
  }
  sources.erase("");
  std::vector<std::string> empty;
  for (const metadata::Record& record : read(sources)) {
    const auto source = call.records.Parse<pb::EfsSecurityGroup>(record);
    if (!source || source->members().empty()) empty.push_back(record.key.substr(prefix.size()));
  }
  return empty;
}

}  // namespace openefs::control::efs
