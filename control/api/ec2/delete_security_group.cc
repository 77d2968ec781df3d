#include <algorithm>

#include "control/api/ec2/actions.h"
#include "control/api/ec2/groups.h"
#include "control/http/xml.h"
#include "control/resources/security_groups.h"
#include "proto/efs_keys.h"

namespace openefs::control::ec2 {
namespace {

bool Has(const pb::EfsMountTarget& mount_target, const std::string& group) {
  const auto& groups = mount_target.security_groups();
  return std::find(groups.begin(), groups.end(), group) != groups.end();
}

bool Has(const pb::EfsSecurityGroup& other, const std::string& group) {
  return other.id() != group &&
         std::any_of(other.ingress().begin(), other.ingress().end(),
                     [&](const Rule& rule) { return rule.referenced_group() == group; });
}

// An account has some thousand mount targets and security groups at most.
template <typename Message>
bool IsUsed(const QueryCall& call, const std::string& prefix, const std::string& group) {
  constexpr uint32_t kAtOnce = 1'000;
  std::string after;
  while (true) {
    const metadata::RecordStore::Page page = call.records.List(prefix, after, kAtOnce);
    for (const metadata::Record& record : page.records) {
      const auto user = call.records.Parse<Message>(record);
      if (user && Has(*user, group)) return true;
    }
    if (page.end) return false;
    after = page.records.back().key;
  }
}

QueryResult Done(const std::string& id) {
  return XmlText("return", "true") + XmlText("groupId", id);
}

}  // namespace

QueryResult DeleteSecurityGroup(const QueryCall& call) {
  const auto found = FindGroup(call);
  if (const auto* error = std::get_if<ApiError>(&found)) {
    return call.records.again() ? Done(call.form.Text("GroupId")) : QueryResult(*error);
  }
  const auto& group = std::get<pb::EfsSecurityGroup>(found);
  if (group.name() == kDefaultSecurityGroup) {
    return ApiError{
        400,
        "CannotDelete",
        "the specified group: \"" + group.id() + "\" name: \"default\" cannot be deleted by a user",
        {}};
  }
  // Read before it is looked for, so that nothing can get the group behind the search.
  const std::string& account = group.account();
  call.records.FindText(efs_keys::SecurityGroupUse(account));
  if (IsUsed<pb::EfsMountTarget>(call, efs_keys::MountTargets(account), group.id()) ||
      IsUsed<pb::EfsSecurityGroup>(call, efs_keys::SecurityGroups(account), group.id()) ||
      IsUsed<pb::EfsSecurityGroup>(call, efs_keys::SecurityGroupEgress(account, ""), group.id())) {
    return ApiError{
        400, "DependencyViolation", "resource " + group.id() + " has a dependent object", {}};
  }
  call.records.Remove(efs_keys::SecurityGroup(account, group.id()));
  call.records.Remove(efs_keys::SecurityGroupName(account, group.name()));
  call.records.Remove(efs_keys::SecurityGroupEgress(account, group.id()));
  return Done(group.id());
}

}  // namespace openefs::control::ec2
