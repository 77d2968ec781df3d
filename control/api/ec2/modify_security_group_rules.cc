#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/api/ec2/actions.h"
#include "control/api/ec2/change_rules.h"
#include "control/api/ec2/rule_items.h"
#include "control/web/http/xml.h"

namespace openefs::control::ec2 {

// A rule keeps its id and its tags. Everything else is replaced.
QueryResult ModifySecurityGroupRules(const QueryCall& call) {
  const auto found = FindGroup(call);
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto& group = std::get<pb::EfsSecurityGroup>(found);
  const std::vector<Form> updates = call.form.Parts("SecurityGroupRule");
  if (updates.empty() || updates.size() > kMaxRules) {
    return ApiError{400,
                    "InvalidParameterValue",
                    absl::StrCat("SecurityGroupRules must list 1 to ", kMaxRules, " rules"),
                    {}};
  }
  Rules ingress = FindRules(call, group, Side::kIngress);
  Rules egress = FindRules(call, group, Side::kEgress);
  std::vector<Rule> modified;
  for (const Form& update : updates) {
    const std::string id = update.Text("SecurityGroupRuleId");
    Rule* rule = FindRuleById(group.id(), Side::kIngress, id, &ingress);
    if (rule == nullptr) rule = FindRuleById(group.id(), Side::kEgress, id, &egress);
    if (rule == nullptr) return RuleNotFound(id);
    const auto read = ReadRuleUpdate(update.Part("SecurityGroupRule"));
    if (const auto* error = std::get_if<ApiError>(&read)) return *error;
    Rule& replacement = modified.emplace_back(std::get<Rule>(read));
    replacement.set_id(id);
    *replacement.mutable_tags() = rule->tags();
    *rule = replacement;
  }
  if (auto error = CheckRules(ingress)) return *error;
  if (auto error = CheckRules(egress)) return *error;
  if (auto error = HoldReferencedGroups(call, modified)) return *error;
  StoreRules(call, group, Side::kIngress, ingress);
  StoreRules(call, group, Side::kEgress, egress);
  return XmlText("return", "true");
}

}  // namespace openefs::control::ec2
