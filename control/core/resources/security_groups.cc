#include "control/core/resources/security_groups.h"

#include <algorithm>

#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

pb::EfsSecurityGroup DefaultGroup(const std::string& account) {
  pb::EfsSecurityGroup group;
  group.set_id(DefaultSecurityGroupId(account));
  group.set_account(account);
  group.set_name(kDefaultSecurityGroup);
  group.set_description("default VPC security group");
  pb::EfsSecurityGroup::Rule* rule = group.add_ingress();
  rule->set_protocol("-1");
  rule->set_from_port(-1);
  rule->set_to_port(-1);
  rule->add_cidrs("0.0.0.0/0");
  return group;
}

bool Has(const pb::EfsMountTarget& mount_target, const std::string& group) {
  const auto& groups = mount_target.security_groups();
  return std::find(groups.begin(), groups.end(), group) != groups.end();
}

bool Has(const pb::EfsSecurityGroup& other, const std::string& group) {
  return other.id() != group &&
         std::any_of(other.ingress().begin(), other.ingress().end(),
                     [&](const auto& rule) { return rule.referenced_group() == group; });
}

// An account has some thousand mount targets and security groups at most.
template <typename Message>
bool IsUsed(Draft& records, const std::string& prefix, const std::string& group) {
  constexpr uint32_t kAtOnce = 1'000;
  std::string after;
  while (true) {
    const metadata::RecordStore::Page page = records.List(prefix, after, kAtOnce);
    for (const metadata::Record& record : page.records) {
      const auto user = records.Parse<Message>(record);
      if (user && Has(*user, group)) return true;
    }
    if (page.end) return false;
    after = page.records.back().key;
  }
}

}  // namespace

std::optional<pb::EfsSecurityGroup> FindSecurityGroup(Draft& records, const std::string& account,
                                                      const std::string& id) {
  const std::string key = efs_keys::SecurityGroup(account, id);
  auto group = records.Find<pb::EfsSecurityGroup>(key);
  if (group || id != DefaultSecurityGroupId(account)) return group;
  group = DefaultGroup(account);
  records.Put(key, *group);
  return group;
}

void OpenDefaultGroupToIpv6(Draft& records, const std::string& account) {
  auto group = FindSecurityGroup(records, account, DefaultSecurityGroupId(account));
  if (!group || group->used_with_ipv6()) return;
  group->set_used_with_ipv6(true);
  pb::EfsSecurityGroup::Rule rule = DefaultGroup(account).ingress(0);
  if (group->ingress_size() == 1 &&
      group->ingress(0).SerializeAsString() == rule.SerializeAsString()) {
    rule.set_cidrs(0, AllAddresses(IpFamily::kIpv6));
    *group->add_ingress() = rule;
  }
  records.Put(efs_keys::SecurityGroup(account, group->id()), *group);
}

std::string OwnSecurityGroupId(const std::string& file_system) {
  return "sg-" + file_system.substr(file_system.find('-') + 1);
}

bool RemoveUnusedSecurityGroup(Draft& records, const pb::EfsSecurityGroup& group) {
  // Read before it is looked for, so that nothing can get the group behind the search.
  const std::string& account = group.account();
  records.FindText(efs_keys::SecurityGroupUse(account));
  if (IsUsed<pb::EfsMountTarget>(records, efs_keys::MountTargets(account), group.id()) ||
      IsUsed<pb::EfsSecurityGroup>(records, efs_keys::SecurityGroups(account), group.id()) ||
      IsUsed<pb::EfsSecurityGroup>(records, efs_keys::SecurityGroupEgress(account, ""), group.id()))
    return false;
  records.Remove(efs_keys::SecurityGroup(account, group.id()));
  records.Remove(efs_keys::SecurityGroupName(account, group.name()));
  records.Remove(efs_keys::SecurityGroupEgress(account, group.id()));
  return true;
}

}  // namespace openefs::control
