#include "control/api/ec2/rule_items.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/crc64.h"
#include "control/web/http/xml.h"
#include "proto/efs_keys.h"

namespace openefs::control::ec2 {

std::string RuleId(const std::string& group, Side side, const Rule& rule) {
  if (!rule.id().empty()) return rule.id();
  const std::string meaning = absl::StrCat(
      group, side == Side::kEgress ? " out " : " in ", rule.protocol(), " ", rule.from_port(), " ",
      rule.to_port(), " ", absl::StrJoin(rule.cidrs(), " "), rule.referenced_group());
  const auto digits = static_cast<uint32_t>(Crc64(meaning));
  return absl::StrCat("sgr-", group.substr(3, kGroupDigits), absl::Hex(digits, absl::kZeroPad8));
}

Rule* FindRuleById(const std::string& group, Side side, const std::string& id, Rules* rules) {
  for (Rule& rule : *rules) {
    if (RuleId(group, side, rule) == id) return &rule;
  }
  return nullptr;
}

ApiError RuleNotFound(const std::string& id) {
  return {400,
          "InvalidSecurityGroupRuleId.NotFound",
          "The security group rule ID '" + id + "' does not exist",
          {}};
}

std::vector<pb::EfsSecurityGroup> GroupsOfRuleId(const QueryCall& call, const std::string& id) {
  constexpr uint32_t kAlike = 100;
  const std::string digits = id.substr(id.find('-') + 1, kGroupDigits);
  if (digits.size() < kGroupDigits || digits.find_first_not_of("0123456789abcdef") != digits.npos) {
    return {};
  }
  const std::string prefix = efs_keys::SecurityGroup(call.caller.account, "sg-" + digits);
  std::vector<pb::EfsSecurityGroup> groups;
  for (const metadata::Record& record : call.records.List(prefix, "", kAlike).records) {
    if (auto group = call.records.Parse<pb::EfsSecurityGroup>(record)) groups.push_back(*group);
  }
  return groups;
}

Item DescribeRule(const QueryCall& call, const pb::EfsSecurityGroup& group, Side side,
                  const Rule& rule) {
  Item item;
  const std::string id = RuleId(group.id(), side, rule);
  item.Add("securityGroupRuleId", id)
      .Add("securityGroupRuleArn",
           Ec2Arn(call.services.network, group.account(), "security-group-rule/" + id))
      .Add("groupId", group.id())
      .Add("groupOwnerId", group.account())
      .Add("isEgress", side == Side::kEgress ? "true" : "false")
      .Add("ipProtocol", rule.protocol())
      .Add("fromPort", absl::StrCat(rule.from_port()))
      .Add("toPort", absl::StrCat(rule.to_port()));
  for (const std::string& cidr : rule.cidrs()) {
    item.Add(absl::StrContains(cidr, ':') ? "cidrIpv6" : "cidrIpv4", cidr);
  }
  if (!rule.description().empty()) item.Add("description", rule.description());
  if (!rule.referenced_group().empty()) {
    item.AddXml(XmlTree("referencedGroupInfo", XmlText("groupId", rule.referenced_group()) +
                                                   XmlText("userId", group.account())));
  }
  item.AddTags(rule.tags());
  return item;
}

}  // namespace openefs::control::ec2
