#include "control/api/ec2/change_rules.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/api/ec2/group_tags.h"
#include "control/api/ec2/rule_items.h"
#include "control/api/protocol/fresh_id.h"
#include "control/core/resources/security_groups.h"
#include "control/web/http/xml.h"
#include "proto/efs_keys.h"

namespace openefs::control::ec2 {
namespace {

using Found = Rules::iterator;

Found FindRule(Rules* rules, const Rule& wanted) {
  return std::find_if(rules->begin(), rules->end(),
                      [&](const Rule& rule) { return IsSame(rule, wanted); });
}

// The rules that a request wants gone, by their ids or by what they allow.
std::variant<std::vector<Rule>, ApiError> ReadRevoked(const QueryCall& call,
                                                      const std::string& group, Side side,
                                                      Rules* rules) {
  const std::vector<std::string> ids = call.form.Texts("SecurityGroupRuleId");
  if (ids.empty()) return ReadRules(call);
  std::vector<Rule> revoked;
  for (const std::string& id : ids) {
    const Rule* found = FindRuleById(group, side, id, rules);
    if (found == nullptr) return RuleNotFound(id);
    revoked.push_back(*found);
  }
  return revoked;
}

ApiError PermissionNotFound() {
  return {400,
          "InvalidPermission.NotFound",
          "The specified rule does not exist in this security group",
          {}};
}

}  // namespace

std::optional<ApiError> CheckRules(const Rules& rules) {
  for (auto rule = rules.begin(); rule != rules.end(); ++rule) {
    if (std::any_of(rules.begin(), rule, [&](const Rule& other) { return IsSame(*rule, other); })) {
      return ApiError{400, "InvalidPermission.Duplicate", "The specified rule already exists", {}};
    }
  }
  if (rules.size() <= kMaxRules) return std::nullopt;
  return ApiError{400,
                  "RulesPerSecurityGroupLimitExceeded",
                  absl::StrCat("A security group has at most ", kMaxRules, " rules per direction"),
                  {}};
}

std::optional<ApiError> HoldReferencedGroups(const QueryCall& call,
                                             const std::vector<Rule>& added) {
  const std::string& account = call.caller.account;
  std::set<std::string> ids;
  for (const Rule& rule : added) ids.insert(rule.referenced_group());
  ids.erase("");
  ids.erase(DefaultSecurityGroupId(account));  // it cannot be deleted
  for (const std::string& id : ids) {
    if (!FindSecurityGroup(call.records, account, id)) return GroupNotFound(id);
  }
  if (!ids.empty()) call.records.PutText(efs_keys::SecurityGroupUse(account), call.fresh_id);
  return std::nullopt;
}

QueryResult Authorize(const QueryCall& call, Side side) {
  const auto found = FindGroup(call);
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto& group = std::get<pb::EfsSecurityGroup>(found);
  const auto read = ReadRules(call);
  if (const auto* error = std::get_if<ApiError>(&read)) return *error;
  const auto& added = std::get<std::vector<Rule>>(read);
  Tags tags;
  if (auto error = AddTags(call, SpecifiedTags(call.form), &tags)) return *error;

  Rules rules = FindRules(call, group, side);
  std::string described;
  for (Rule rule : added) {
    *rule.mutable_tags() = tags;
    // A modified rule keeps the id that followed from what it allowed before.
    while (FindRuleById(group.id(), side, RuleId(group.id(), side, rule), &rules) != nullptr) {
      rule.set_id("sgr-" + group.id().substr(3, kGroupDigits) +
                  FreshId(call.services.random).substr(kGroupDigits));
    }
    *rules.Add() = rule;
    if (auto error = CheckRules(rules)) return *error;
    described += XmlTree("item", DescribeRule(call, group, side, rule).xml());
  }
  if (auto error = HoldReferencedGroups(call, added)) return *error;
  StoreRules(call, group, side, rules);
  return XmlText("return", "true") + XmlTree("securityGroupRuleSet", described);
}

QueryResult Revoke(const QueryCall& call, Side side) {
  const auto found = FindGroup(call);
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto& group = std::get<pb::EfsSecurityGroup>(found);
  Rules rules = FindRules(call, group, side);
  const auto read = ReadRevoked(call, group.id(), side, &rules);
  if (const auto* error = std::get_if<ApiError>(&read)) return *error;

  for (const Rule& rule : std::get<std::vector<Rule>>(read)) {
    const Found revoked = FindRule(&rules, rule);
    if (revoked == rules.end()) return PermissionNotFound();
    rules.erase(revoked);
  }
  StoreRules(call, group, side, rules);
  return XmlText("return", "true");
}

QueryResult UpdateDescriptions(const QueryCall& call, Side side) {
  const auto found = FindGroup(call);
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto& group = std::get<pb::EfsSecurityGroup>(found);
  Rules rules = FindRules(call, group, side);
  const std::vector<Form> by_id = call.form.Parts("SecurityGroupRuleDescription");
  for (const Form& update : by_id) {
    const std::string id = update.Text("SecurityGroupRuleId");
    Rule* rule = FindRuleById(group.id(), side, id, &rules);
    if (rule == nullptr) return RuleNotFound(id);
    rule->set_description(update.Text("Description"));
  }
  if (by_id.empty() || call.form.HasPart("IpPermissions")) {
    const auto read = ReadRules(call);
    if (const auto* error = std::get_if<ApiError>(&read)) return *error;
    for (const Rule& update : std::get<std::vector<Rule>>(read)) {
      const Found rule = FindRule(&rules, update);
      if (rule == rules.end()) return PermissionNotFound();
      rule->set_description(update.description());
    }
  }
  StoreRules(call, group, side, rules);
  return XmlText("return", "true");
}

}  // namespace openefs::control::ec2
