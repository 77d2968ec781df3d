#include "control/api/ec2/access_checks.h"

#include <utility>
#include <vector>

#include "control/api/ec2/group_tags.h"
#include "control/api/ec2/groups.h"
#include "control/api/ec2/tagged_resources.h"
#include "proto/efs_keys.h"

namespace openefs::control::ec2 {
namespace {

void AddEc2ResourceTags(const Tags& tags, AccessCheck* check) {
  policy::AddResourceTags(tags, &check->context);
  policy::AddResourceTags(tags, &check->context, policy::kEc2ResourceTagPrefix);
}

policy::Context ContextOfTags(const std::vector<Form>& tags) {
  policy::Context context;
  for (const Form& tag : tags) policy::AddRequestTag(tag.Text("Key"), tag.Text("Value"), &context);
  return context;
}

AccessCheck CheckOnName(const QueryCall& call, const std::string& resource) {
  return {"ec2:" + call.form.Text("Action"),
          Ec2Arn(call.services.network, call.caller.account, resource)};
}

AccessCheck CheckOnVpc(const QueryCall& call) {
  return CheckOnName(call, "vpc/" + call.services.network.vpc);  // requests for others fail
}

// Security groups and rules. Actions refuse a request with more than `most` of them.
AccessChecks ChecksOnIds(const QueryCall& call, std::vector<std::string> ids, size_t most) {
  if (ids.size() > most) ids.resize(most);
  TaggedResources resources(call);
  AccessChecks checks;
  for (const std::string& id : ids) {
    const char* type = id.starts_with("sgr-") ? "security-group-rule/" : "security-group/";
    checks.push_back(CheckOnName(call, type + (MayNameResource(id) ? id : "*")));
    const Tags* tags = resources.Find(id);
    if (tags == nullptr) continue;
    AddEc2ResourceTags(*tags, &checks.back());
    const bool deletes_all =
        call.form.Text("Action") == "DeleteTags" && !call.form.HasPart("Tag.1");
    if (!deletes_all) continue;
    for (const pb::EfsTag& tag : *tags)
      checks.back().context.emplace(policy::kTagKeysKey, tag.key());
  }
  return checks;
}

AccessChecks ChecksForTagging(const QueryCall& call) {
  AccessChecks checks = ChecksOnIds(call, call.form.Texts("ResourceId"), kMaxTaggedResources);
  const policy::Context tags = ContextOfTags(call.form.Parts("Tag"));
  for (AccessCheck& check : checks) check.context.insert(tags.begin(), tags.end());
  return checks;
}

// `created` is the check on the new resource, `parent` that on the VPC or group that contains it.
AccessChecks ChecksForCreating(const QueryCall& call, AccessCheck created, AccessCheck parent) {
  created.context = ContextOfTags(SpecifiedTags(call.form));
  parent.context.insert(created.context.begin(), created.context.end());
  if (created.context.empty()) return {created, parent};
  AccessCheck tagging = created;
  tagging.action = "ec2:CreateTags";
  tagging.implied = true;
  tagging.context.emplace(policy::kEc2CreateActionKey, call.form.Text("Action"));
  return {created, parent, tagging};
}

// The action finds its group as FindGroup does.
AccessChecks ChecksForGroup(const QueryCall& call, const std::string& action) {
  std::string id = call.form.Text("GroupId");
  const std::string name = call.form.Text("GroupName");
  if (id.empty() && MayNameResource(name)) id = GroupIdOf(call, name);
  AccessCheck group =
      CheckOnGroup(call.records, call.services.network, call.caller.account, "ec2:" + action, id);
  if (action.starts_with("Authorize") && !SpecifiedTags(call.form).empty()) {
    AccessCheck rules = CheckOnName(call, "security-group-rule/*");
    rules.implied = true;
    return ChecksForCreating(call, std::move(rules), std::move(group));
  }
  std::vector<std::string> rule_ids;
  if (action == "ModifySecurityGroupRules") {
    for (const Form& rule : call.form.Parts("SecurityGroupRule"))
      rule_ids.push_back(rule.Text("SecurityGroupRuleId"));
  }
  AccessChecks checks = ChecksOnIds(call, std::move(rule_ids), kMaxRules);
  checks.insert(checks.begin(), std::move(group));
  return checks;
}

AccessChecks ChecksForAction(const QueryCall& call, const std::string& action) {
  if (action == "DescribeVpcAttribute") return {CheckOnVpc(call)};
  if (action.starts_with("Describe")) return {};
  if (action == "CreateTags" || action == "DeleteTags") return ChecksForTagging(call);
  if (action == "CreateSecurityGroup") {
    return ChecksForCreating(call, CheckOnName(call, "security-group/*"), CheckOnVpc(call));
  }
  return ChecksForGroup(call, action);
}

}  // namespace

AccessCheck CheckOnGroup(Draft& records, const Network& network, const std::string& account,
                         const std::string& action, const std::string& id) {
  if (!MayNameResource(id)) return {action, Ec2Arn(network, account, "security-group/*")};
  AccessCheck check{action, Ec2Arn(network, account, "security-group/" + id)};
  const auto group = records.Find<pb::EfsSecurityGroup>(efs_keys::SecurityGroup(account, id));
  if (group) AddEc2ResourceTags(group->tags(), &check);
  return check;
}

absl::StatusOr<AccessChecks> AccessChecksOf(const Form& form, const Caller& caller,
                                            const ApiServices& services) {
  Draft records(services.records, /*again=*/false);  // never committed
  const std::string action = form.Text("Action");
  AccessChecks checks = ChecksForAction({form, caller, services, records, ""}, action);
  if (!records.status().ok()) return records.status();
  if (checks.empty()) checks.push_back({"ec2:" + action});
  return checks;
}

}  // namespace openefs::control::ec2
