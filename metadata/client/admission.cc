#include "metadata/client/admission.h"

#include <algorithm>

#include "proto/efs_keys.h"

namespace openefs::metadata {

bool IsCreatedByUser(const pb::EfsFileSystem& file_system) {
  const std::string& token = file_system.creation_token();
  if (token.empty() || token == file_system.id()) return false;
  return token != efs_keys::kFirstFileSystemToken ||
         file_system.account() != efs_keys::kUsualAccount;
}

// The 12 digits of an account are hex digits too, so concurrent callers create the same group.
std::string DefaultSecurityGroupId(const std::string& account) { return "sg-00000" + account; }

bool CoversNfs(const pb::EfsSecurityGroup::Rule& rule, uint16_t port) {
  constexpr int kStandardPort = 2049;
  const auto covers = [&](int one) { return rule.from_port() <= one && one <= rule.to_port(); };
  return rule.protocol() == "-1" ||
         (rule.protocol() == "tcp" && (covers(port) || covers(kStandardPort)));
}

bool AdmitsAll(const pb::AccessRules& rules, IpFamily family) {
  if (family == IpFamily::kIpv4) return rules.any_client();
  return std::ranges::count(rules.clients(), AllAddresses(family)) > 0;
}

void AdmitAll(IpFamily family, pb::AccessRules& rules) {
  auto& blocks = *rules.mutable_clients();
  const auto is_covered = [&](const std::string& block) { return FamilyOf(block) == family; };
  blocks.erase(std::remove_if(blocks.begin(), blocks.end(), is_covered), blocks.end());
  if (family == IpFamily::kIpv4) {
    rules.set_any_client(true);
  } else {
    rules.add_clients(AllAddresses(family));
  }
}

bool FollowsSource(const pb::EfsFileSystem& file_system, const pb::EfsMountTarget& target) {
  return file_system.has_inherited_access() && !target.default_group_named() &&
         !file_system.inherited_access().clients_overridden() &&
         std::ranges::all_of(target.security_groups(), [&](const std::string& id) {
           return id == DefaultSecurityGroupId(target.account());
         });
}

bool InheritsClients(const pb::EfsFileSystem& file_system, const pb::EfsMountTarget& target,
                     IpFamily family) {
  return FollowsSource(file_system, target) &&
         !AdmitsAll(file_system.inherited_access().rules(), family);
}

bool InheritsPolicies(const pb::EfsFileSystem& file_system) {
  const pb::InheritedAccess& inherited = file_system.inherited_access();
  return !inherited.policies_overridden() && !inherited.rules().policies().empty();
}

}  // namespace openefs::metadata
