#include "server/exports/security_group.h"

#include <algorithm>
#include <optional>

#include "common/ip_range.h"
#include "metadata/client/admission.h"

namespace openefs::nfs4 {
namespace {

bool Names(const google::protobuf::RepeatedPtrField<std::string>& cidrs,
           const NetworkClient& client) {
  return std::any_of(cidrs.begin(), cidrs.end(), [&](const std::string& cidr) {
    const std::optional<IpRange> range = IpRange::Parse(cidr);
    return range && range->Contains(client.address) &&
           (client.is_in_reach || range->prefix_length() > 0);
  });
}

}  // namespace

bool LetsIn(const pb::EfsSecurityGroup& group, uint16_t port, const NetworkClient& client) {
  return std::any_of(group.ingress().begin(), group.ingress().end(),
                     [&](const pb::EfsSecurityGroup::Rule& rule) {
                       return metadata::CoversNfs(rule, port) && Names(rule.cidrs(), client);
                     });
}

absl::Status CheckSecurityGroups(
    const pb::EfsMountTarget& target, uint16_t port, const NetworkClient& client,
    absl::FunctionRef<std::optional<pb::EfsSecurityGroup>(const std::string& id)> find) {
  if (target.security_groups().empty() && client.is_in_reach) return absl::OkStatus();
  std::string hint;
  for (const std::string& id : target.security_groups()) {
    const pb::EfsSecurityGroup group = find(id).value_or(pb::EfsSecurityGroup());
    if (LetsIn(group, port, client)) return absl::OkStatus();
    for (const pb::EfsSecurityGroup::Rule& rule : group.ingress()) {
      if (rule.referenced_group().empty() || !metadata::CoversNfs(rule, port)) continue;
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
