#include "server/exports/security_group.h"

#include <algorithm>
#include <optional>

#include "common/ip_range.h"

namespace openefs::nfs4 {
namespace {

constexpr int kNfsPort = 2049;

bool Covers(const pb::EfsSecurityGroup::Rule& rule, int port) {
  if (rule.protocol() == "-1") return true;
  return rule.protocol() == "tcp" && rule.from_port() <= port && port <= rule.to_port();
}

bool Names(const google::protobuf::RepeatedPtrField<std::string>& cidrs,
           const std::string& client) {
  return std::any_of(cidrs.begin(), cidrs.end(), [&](const std::string& cidr) {
    const std::optional<IpRange> range = IpRange::Parse(cidr);
    return range && range->Contains(client);
  });
}

}  // namespace

bool LetsIn(const pb::EfsSecurityGroup& group, uint16_t port, const std::string& client) {
  return std::any_of(
      group.ingress().begin(), group.ingress().end(), [&](const pb::EfsSecurityGroup::Rule& rule) {
        return (Covers(rule, port) || Covers(rule, kNfsPort)) && Names(rule.cidrs(), client);
      });
}

absl::Status CheckSecurityGroups(
    const pb::EfsMountTarget& target, uint16_t port, const std::string& client,
    absl::FunctionRef<std::optional<pb::EfsSecurityGroup>(const std::string& id)> find) {
  if (target.security_groups().empty()) return absl::OkStatus();
  std::string hint;
  for (const std::string& id : target.security_groups()) {
    const pb::EfsSecurityGroup group = find(id).value_or(pb::EfsSecurityGroup());
    if (LetsIn(group, port, client)) return absl::OkStatus();
    for (const pb::EfsSecurityGroup::Rule& rule : group.ingress()) {
      if (rule.referenced_group().empty() || !(Covers(rule, port) || Covers(rule, kNfsPort)))
        continue;
      const auto source = find(rule.referenced_group()).value_or(pb::EfsSecurityGroup());
      if (Names(source.members(), client)) return absl::OkStatus();
      if (!source.members().empty()) continue;
      hint = "; source group " + rule.referenced_group() +
             " has no members (openefs security-group members)";
    }
  }
  return absl::PermissionDeniedError("no security group of " + target.id() + " lets it in" + hint);
}

}  // namespace openefs::nfs4
