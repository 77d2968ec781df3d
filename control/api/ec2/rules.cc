#include "control/api/ec2/rules.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/ip_range.h"
#include "control/api/auth/permission.h"
#include "control/core/resources/security_groups.h"
#include "control/web/http/xml.h"
#include "proto/efs_keys.h"

namespace openefs::control::ec2 {
namespace {

constexpr char kAllProtocols[] = "-1";
constexpr int kNoPort = -1;
constexpr int kMaxPort = 65'535;

using Error = std::optional<ApiError>;

ApiError Invalid(std::string message) {
  return {400, "InvalidParameterValue", std::move(message), {}};
}

// By its name; requests may have the number as well.
std::optional<std::string> ProtocolName(const std::string& protocol) {
  static const std::map<std::string, std::string> kNames = {
      {"-1", "-1"},  {"all", "-1"},    {"tcp", "tcp"}, {"6", "tcp"},         {"udp", "udp"},
      {"17", "udp"}, {"icmp", "icmp"}, {"1", "icmp"},  {"icmpv6", "icmpv6"}, {"58", "icmpv6"}};
  const auto found = kNames.find(absl::AsciiStrToLower(protocol));
  return found == kNames.end() ? std::nullopt : std::optional(found->second);
}

Error SetProtocolAndPorts(const Form& permission, Rule* rule) {
  const auto protocol = ProtocolName(permission.Text("IpProtocol"));
  if (!protocol) return Invalid("Invalid value for IP protocol. Unknown protocol.");
  rule->set_protocol(*protocol);
  int from = kNoPort;
  int to = kNoPort;
  const bool all = rule->protocol() == kAllProtocols;
  const bool numbers = absl::SimpleAtoi(permission.Text("FromPort"), &from) &&
                       absl::SimpleAtoi(permission.Text("ToPort"), &to);
  // For ICMP they are a type and a code, where -1 stands for any.
  const int least = rule->protocol() == "tcp" || rule->protocol() == "udp" ? 0 : kNoPort;
  const bool valid = numbers && from >= least && to >= least && from <= kMaxPort && to <= kMaxPort;
  if (!all && (!valid || (least == 0 && from > to))) {
    return Invalid("FromPort and ToPort must be a range of ports");
  }
  rule->set_from_port(all ? kNoPort : from);
  rule->set_to_port(all ? kNoPort : to);
  return std::nullopt;
}

Error AddRange(Rule rule, const std::string& cidr, const std::string& description,
               std::vector<Rule>* rules) {
  if (!absl::StrContains(cidr, '/') || !IpRange::Parse(cidr)) {
    return Invalid("CIDR block " + cidr + " is malformed");
  }
  rule.add_cidrs(cidr);
  rule.set_description(description);
  rules->push_back(std::move(rule));
  return std::nullopt;
}

Error AddReference(Rule rule, const std::string& group, const std::string& description,
                   std::vector<Rule>* rules) {
  if (!MayNameResource(group)) return Invalid("The id or name of a source group is malformed");
  rule.set_referenced_group(group);
  rule.set_description(description);
  rules->push_back(std::move(rule));
  return std::nullopt;
}

// The name itself if no group has it, so that the error names it later.
std::string ResolveGroupName(const QueryCall& call, const std::string& name) {
  if (name == kDefaultSecurityGroup) return DefaultSecurityGroupId(call.caller.account);
  if (!MayNameResource(name)) return name;
  const auto found = call.records.Look({efs_keys::SecurityGroupName(call.caller.account, name)});
  return found.empty() || found.front().revision == 0 ? name : found.front().value;
}

Error AddReferences(const QueryCall& call, const Form& permission, const Rule& rule,
                    std::vector<Rule>* rules) {
  for (const Form& pair : permission.Parts("Groups")) {
    if (rules->size() > kMaxRules) return Invalid("The request names too many rules");
    if (pair.Has("UserId") && pair.Text("UserId") != call.caller.account) {
      return Invalid("A rule cannot name a security group of another account");
    }
    const std::string id =
        pair.Has("GroupId") ? pair.Text("GroupId") : ResolveGroupName(call, pair.Text("GroupName"));
    if (auto error = AddReference(rule, id, pair.Text("Description"), rules)) return error;
  }
  return std::nullopt;
}

Error AddRules(const QueryCall& call, const Form& permission, std::vector<Rule>* rules) {
  if (permission.HasPart("PrefixListIds")) return Invalid("Prefix lists are not supported");
  if (permission.Has("SourceSecurityGroupName")) {
    return Invalid("Name a source group in IpPermissions, not in SourceSecurityGroupName");
  }
  Rule rule;
  if (auto error = SetProtocolAndPorts(permission, &rule)) return error;
  if (auto error = AddReferences(call, permission, rule, rules)) return error;
  for (const Form& range : permission.Parts("IpRanges")) {
    auto error = AddRange(rule, range.Text("CidrIp"), range.Text("Description"), rules);
    if (error) return error;
  }
  for (const Form& range : permission.Parts("Ipv6Ranges")) {
    auto error = AddRange(rule, range.Text("CidrIpv6"), range.Text("Description"), rules);
    if (error) return error;
  }
  // A request with one rule may have it without any list.
  if (permission.Has("CidrIp")) return AddRange(rule, permission.Text("CidrIp"), "", rules);
  return std::nullopt;
}

std::string DescribeRange(const Rule& rule, const std::string& cidr) {
  const char* name = absl::StrContains(cidr, ':') ? "cidrIpv6" : "cidrIp";
  std::string range = XmlText(name, cidr);
  if (!rule.description().empty()) range += XmlText("description", rule.description());
  return XmlTree("item", range);
}

std::string DescribeReference(const std::string& account, const Rule& rule) {
  std::string pair = XmlText("userId", account) + XmlText("groupId", rule.referenced_group());
  if (!rule.description().empty()) pair += XmlText("description", rule.description());
  return XmlTree("item", pair);
}

}  // namespace

std::variant<std::vector<Rule>, ApiError> ReadRules(const QueryCall& call) {
  const Form& form = call.form;
  std::vector<Form> permissions = form.Parts("IpPermissions");
  if (permissions.empty()) permissions.push_back(form);
  std::vector<Rule> rules;
  for (const Form& permission : permissions) {
    if (auto error = AddRules(call, permission, &rules)) return *std::move(error);
  }
  if (rules.empty())
    return Invalid("The request names no range of IP addresses and no security group");
  return rules;
}

std::variant<Rule, ApiError> ReadRuleUpdate(const Form& update) {
  Rule rule;
  if (auto error = SetProtocolAndPorts(update, &rule)) return *error;
  if (update.Has("PrefixListId") ||
      update.Has("CidrIpv4") + update.Has("CidrIpv6") + update.Has("ReferencedGroupId") != 1) {
    return Invalid("A rule has exactly one of CidrIpv4, CidrIpv6 and ReferencedGroupId");
  }
  std::vector<Rule> rules;
  const std::string description = update.Text("Description");
  const Error error =
      update.Has("ReferencedGroupId")
          ? AddReference(rule, update.Text("ReferencedGroupId"), description, &rules)
          : AddRange(rule, update.Text("CidrIpv4") + update.Text("CidrIpv6"), description, &rules);
  if (error) return *error;
  return rules.front();
}

bool IsSame(const Rule& one, const Rule& other) {
  return one.protocol() == other.protocol() && one.from_port() == other.from_port() &&
         one.to_port() == other.to_port() && one.referenced_group() == other.referenced_group() &&
         std::equal(one.cidrs().begin(), one.cidrs().end(), other.cidrs().begin(),
                    other.cidrs().end());
}

std::string DescribeRules(const std::string& account, const Rules& rules) {
  struct Ranges {
    std::string ipv4;
    std::string ipv6;
    std::string groups;
  };
  std::map<std::tuple<std::string, int, int>, Ranges> permissions;
  for (const Rule& rule : rules) {
    Ranges& ranges = permissions[{rule.protocol(), rule.from_port(), rule.to_port()}];
    if (!rule.referenced_group().empty()) ranges.groups += DescribeReference(account, rule);
    for (const std::string& cidr : rule.cidrs()) {
      (absl::StrContains(cidr, ':') ? ranges.ipv6 : ranges.ipv4) += DescribeRange(rule, cidr);
    }
  }
  std::string all;
  for (const auto& [key, ranges] : permissions) {
    const auto& [protocol, from, to] = key;
    std::string permission = XmlText("ipProtocol", protocol);
    if (protocol != kAllProtocols) {
      permission += XmlText("fromPort", absl::StrCat(from)) + XmlText("toPort", absl::StrCat(to));
    }
    all += XmlTree("item", permission + XmlTree("groups", ranges.groups) +
                               XmlTree("ipRanges", ranges.ipv4) +
                               XmlTree("ipv6Ranges", ranges.ipv6) + XmlTree("prefixListIds", ""));
  }
  return all;
}

Rule RuleForAll() {
  Rule rule;
  rule.set_protocol(kAllProtocols);
  rule.set_from_port(kNoPort);
  rule.set_to_port(kNoPort);
  rule.add_cidrs("0.0.0.0/0");
  return rule;
}

}  // namespace openefs::control::ec2
