#include "server/exports/inherited_rights.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/ip_range.h"
#include "common/policy/arn.h"
#include "common/policy/context.h"
#include "metadata/client/admission.h"
#include "proto/efs_keys.h"

namespace openefs::nfs4 {
namespace {

// `--allow` replaces the inherited clients, so the command repeats them. Empty: they are too many.
std::string CommandToAdmit(const std::string& client, const pb::EfsFileSystem& copy,
                           const pb::EfsMountTarget& target) {
  constexpr int kMostRepeatedClients = 8;
  if (target.id().empty()) return "openefs cluster set --first-file-system open";
  const pb::AccessRules& rules = copy.inherited_access().rules();
  if (rules.clients_size() > kMostRepeatedClients || copy.account() != efs_keys::kUsualAccount)
    return "";
  std::string networks = rules.any_client() ? "0.0.0.0/0," : "";
  for (const std::string& block : rules.clients()) absl::StrAppend(&networks, block, ",");
  return absl::StrCat("openefs fs update ", copy.id(), " --allow ", networks, client);
}

// A Deny may match the source's ARN or tags and not the copy's, so the policy sees the source's.
policy::Request AsMountOfSource(policy::Request mount, const pb::AccessRules::Policy& source) {
  mount.resource = policy::FileSystemArn(source.region(), source.account(), source.file_system());
  mount.context.clear();
  policy::AddResourceTags(source.tags(), &mount.context);
  if (!mount.access_point.empty()) {
    const std::string id = mount.access_point.substr(mount.access_point.rfind('/') + 1);
    mount.access_point = policy::AccessPointArn(source.region(), source.account(), id);
  }
  return mount;
}

}  // namespace

bool IsInheritedClient(const pb::EfsFileSystem& copy, const pb::EfsMountTarget& target,
                       const std::string& client) {
  return metadata::FollowsSource(copy, target) &&
         std::ranges::any_of(copy.inherited_access().rules().clients(), [&](const auto& block) {
           const auto range = IpRange::Parse(block);
           return range && range->prefix_length() > 0 && range->Contains(client);
         });
}

policy::MountRights LimitToInheritedRights(policy::MountRights rights,
                                           const pb::EfsFileSystem& copy,
                                           const pb::EfsMountTarget& target,
                                           const policy::Request& mount,
                                           const policy::Policy& identity, PolicyCache& policies) {
  const pb::InheritedAccess& inherited = copy.inherited_access();
  // Inherited addresses stand for security groups, which tunnels bypass.
  const bool goes_by_address =
      !mount.via_tunnel && metadata::InheritsClients(copy, target, FamilyOf(mount.source_ip));
  if (goes_by_address && !IsInheritedClient(copy, target, mount.source_ip)) {
    return {
        .reason = absl::StrCat("this copy admits only the clients of its source ",
                               inherited.source(), ": see `openefs fs describe ", copy.id(), "`"),
        .remedy = CommandToAdmit(mount.source_ip, copy, target)};
  }
  if (!metadata::InheritsPolicies(copy)) return rights;
  for (const pb::AccessRules::Policy& source : inherited.rules().policies()) {
    const policy::MountRights limit = policy::DecideMount(
        mount, identity, AsMountOfSource(mount, source), policies.Get(source.text()));
    rights.mount &= limit.mount;
    rights.write &= limit.write;
    rights.root &= limit.root;
    absl::StrAppend(&rights.reason, "; as a copy of ", inherited.source(), ", ", limit.reason);
  }
  return rights;
}

}  // namespace openefs::nfs4
