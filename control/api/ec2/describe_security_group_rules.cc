#include <algorithm>
#include <cstddef>
#include <utility>

#include "control/api/ec2/actions.h"
#include "control/api/ec2/groups.h"
#include "control/api/ec2/rule_items.h"
#include "control/web/http/xml.h"
#include "proto/efs_keys.h"

namespace openefs::control::ec2 {
namespace {

GroupPage FindGroups(const QueryCall& call, const std::vector<std::string>& rule_ids) {
  GroupPage page;
  for (const std::string& id : rule_ids) {
    for (auto& group : GroupsOfRuleId(call, id)) page.groups.push_back(std::move(group));
  }
  return page;
}

}  // namespace

// Terraform keeps every rule as a resource of its own.
QueryResult DescribeSecurityGroupRules(const QueryCall& call) {
  if (auto error = CheckNextToken(call.form, "sg-")) return *error;
  const std::vector<std::string> ids = call.form.Texts("SecurityGroupRuleId");
  const GroupPage page = ids.empty() ? ListGroups(call) : FindGroups(call, ids);
  const std::vector<BothSides> rules = RulesOf(call, page.groups);
  std::vector<Item> items;
  for (size_t i = 0; i < rules.size(); ++i) {
    const pb::EfsSecurityGroup& group = page.groups[i];
    for (const Rule& rule : rules[i].ingress) {
      items.push_back(DescribeRule(call, group, Side::kIngress, rule));
    }
    for (const Rule& rule : rules[i].egress) {
      items.push_back(DescribeRule(call, group, Side::kEgress, rule));
    }
  }
  const Wanted wanted = {"SecurityGroupRuleId", "security-group-rule-id",
                         "InvalidSecurityGroupRuleId.NotFound"};
  if (auto error = ChooseWanted(call.form, wanted, &items)) return *error;
  return ListItems(call.form, "securityGroupRuleSet", items, page.next);
}

}  // namespace openefs::control::ec2
