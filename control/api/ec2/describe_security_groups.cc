#include <cstddef>
#include <optional>
#include <utility>

#include "control/api/ec2/actions.h"
#include "control/api/ec2/groups.h"
#include "control/core/resources/security_groups.h"
#include "control/web/http/xml.h"

namespace openefs::control::ec2 {
namespace {

// Terraform finds the rules that keep it from deleting a group by these filters.
void AddReferenceFilter(const char* filter, const Rules& rules, Item* item) {
  item->AddProperty(filter, "");  // the filter is valid even if no group has a rule
  for (const Rule& rule : rules) item->AddProperty(filter, rule.referenced_group());
}

Item Describe(const QueryCall& call, const pb::EfsSecurityGroup& group, const BothSides& rules) {
  Item item;
  item.Add("ownerId", group.account())
      .Add("groupId", group.id())
      .Add("groupName", group.name())
      .Add("groupDescription", group.description())
      .Add("vpcId", call.services.network.vpc)
      .Add("securityGroupArn", GroupArn(call, group.id()))
      .AddProperty("description", group.description())
      .AddXml(XmlTree("ipPermissions", DescribeRules(group.account(), rules.ingress)))
      .AddXml(XmlTree("ipPermissionsEgress", DescribeRules(group.account(), rules.egress)))
      .AddTags(group.tags());
  AddReferenceFilter("ip-permission.group-id", rules.ingress, &item);
  AddReferenceFilter("egress.ip-permission.group-id", rules.egress, &item);
  return item;
}

// Those that the request lists by ids and names.
std::variant<GroupPage, ApiError> FindNamed(const QueryCall& call) {
  std::vector<std::string> ids = call.form.Texts("GroupId");
  for (const std::string& name : call.form.Texts("GroupName")) {
    ids.push_back(GroupIdOf(call, name));
    if (ids.back().empty()) return GroupNotFound(name);
  }
  GroupPage page;
  for (const std::string& id : ids) {
    auto group = FindSecurityGroup(call.records, call.caller.account, id);
    if (!group) return GroupNotFound(id);
    page.groups.push_back(*std::move(group));
  }
  return page;
}

}  // namespace

QueryResult DescribeSecurityGroups(const QueryCall& call) {
  if (auto error = CheckNextToken(call.form, "sg-")) return *error;
  const auto named = FindNamed(call);
  if (const auto* error = std::get_if<ApiError>(&named)) return *error;
  GroupPage page = std::get<GroupPage>(named);
  if (page.groups.empty()) page = ListGroups(call);
  const std::vector<BothSides> rules = RulesOf(call, page.groups);
  std::vector<Item> items;
  for (size_t i = 0; i < rules.size(); ++i) {
    items.push_back(Describe(call, page.groups[i], rules[i]));
  }
  return ListItems(call.form, "securityGroupInfo", items, page.next);
}

}  // namespace openefs::control::ec2
