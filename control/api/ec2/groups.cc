#include "control/api/ec2/groups.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/core/resources/security_groups.h"
#include "proto/efs_keys.h"

namespace openefs::control::ec2 {
namespace {

// With 60 rules on each side, a page of groups has less than a few MiB.
constexpr uint32_t kPageGroups = 100;

// The rules for what goes out stand in a record of their own, as a group that has nothing else.
std::string EgressKey(const pb::EfsSecurityGroup& group) {
  return efs_keys::SecurityGroupEgress(group.account(), group.id());
}

// A new group lets everything out, until that is changed.
Rules EgressIn(const std::optional<pb::EfsSecurityGroup>& record) {
  if (record) return record->ingress();
  Rules all;
  *all.Add() = RuleForAll();
  return all;
}

}  // namespace

ApiError GroupNotFound(const std::string& id_or_name) {
  return {
      400, "InvalidGroup.NotFound", "The security group '" + id_or_name + "' does not exist", {}};
}

std::string GroupIdOf(const QueryCall& call, const std::string& name) {
  const std::string& account = call.caller.account;
  if (name == kDefaultSecurityGroup) return DefaultSecurityGroupId(account);
  return call.records.FindText(efs_keys::SecurityGroupName(account, name));
}

std::string Ec2Arn(const Network& network, const std::string& account,
                   const std::string& resource) {
  return absl::StrCat("arn:aws:ec2:", network.region, ":", account, ":", resource);
}

std::string GroupArn(const QueryCall& call, const std::string& id) {
  return Ec2Arn(call.services.network, call.caller.account, "security-group/" + id);
}

std::variant<pb::EfsSecurityGroup, ApiError> FindGroup(const QueryCall& call) {
  std::string id = call.form.Text("GroupId");
  const std::string name = call.form.Text("GroupName");
  if (id.empty() && name.empty()) {
    return ApiError{400, "MissingParameter", "The request must contain the parameter GroupId", {}};
  }
  if (id.empty()) id = GroupIdOf(call, name);
  auto group = FindSecurityGroup(call.records, call.caller.account, id);
  if (!group) return GroupNotFound(id.empty() ? name : id);
  return *std::move(group);
}

GroupPage ListGroups(const QueryCall& call) {
  const std::string& account = call.caller.account;
  const RecordPage page = ListRecords(call, efs_keys::SecurityGroups(account), kPageGroups);
  GroupPage list{{}, page.next};
  // The default group may not have been created yet.
  const std::string first = DefaultSecurityGroupId(account);
  if (!call.form.Has("NextToken")) {
    list.groups.push_back(*FindSecurityGroup(call.records, account, first));
  }
  for (const metadata::Record& record : page.records) {
    auto group = call.records.Parse<pb::EfsSecurityGroup>(record);
    if (group && group->id() != first) list.groups.push_back(*std::move(group));
  }
  return list;
}

std::vector<BothSides> RulesOf(const QueryCall& call,
                               const std::vector<pb::EfsSecurityGroup>& groups) {
  std::vector<std::string> keys;
  for (const pb::EfsSecurityGroup& group : groups) keys.push_back(EgressKey(group));
  const std::vector<metadata::Record> egress = call.records.Look(keys);
  std::vector<BothSides> all;
  for (size_t i = 0; i < egress.size(); ++i) {
    all.push_back(
        {groups[i].ingress(), EgressIn(call.records.Parse<pb::EfsSecurityGroup>(egress[i]))});
  }
  return all;
}

Rules FindRules(const QueryCall& call, const pb::EfsSecurityGroup& group, Side side) {
  if (side == Side::kIngress) return group.ingress();
  return EgressIn(call.records.Find<pb::EfsSecurityGroup>(EgressKey(group)));
}

void StoreRules(const QueryCall& call, pb::EfsSecurityGroup group, Side side, const Rules& rules) {
  std::string key = efs_keys::SecurityGroup(group.account(), group.id());
  if (side == Side::kEgress) {
    key = EgressKey(group);
    pb::EfsSecurityGroup only_rules;
    only_rules.set_id(group.id());
    group = std::move(only_rules);
  }
  *group.mutable_ingress() = rules;
  call.records.Put(key, group);
}

}  // namespace openefs::control::ec2
