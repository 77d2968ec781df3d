#include "control/resources/security_groups.h"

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

}  // namespace openefs::control
