#include "control/resources/restrictions.h"

#include <algorithm>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/assign_or_return.h"
#include "common/random.h"
#include "control/records/typed_records.h"
#include "control/resources/access_rules.h"
#include "control/resources/client_networks.h"
#include "control/resources/export_policy.h"
#include "control/resources/security_groups.h"
#include "metadata/client/admission.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// A client must be allowed by each policy.
ExportOptions CombinedExportOptions(const pb::AccessRules& rules) {
  ExportOptions all;
  for (const pb::AccessRules::Policy& each : rules.policies()) {
    const ExportOptions options = ExportOptionsOf(each.text());
    all.read_only |= options.read_only;
    all.root_squash |= options.root_squash;
    all.has_other_statements |= options.has_other_statements;
  }
  return all;
}

absl::Status PutExportOptions(Draft& draft, pb::EfsFileSystem file_system, Restrictions wanted) {
  // A copy stays under its source's policy, unless it is to allow more than that.
  const ExportOptions inherited = CombinedExportOptions(file_system.inherited_access().rules());
  const bool lifts = (inherited.read_only && wanted.read_only == false) ||
                     (inherited.root_squash && wanted.root_squash == false);
  if (lifts && inherited.has_other_statements) {
    return absl::FailedPreconditionError(
        file_system.id() +
        " inherits this from a policy with other statements: put a policy of "
        "its own, in the console or with `aws efs put-file-system-policy`");
  }
  if (lifts) {
    if (inherited.read_only && !wanted.read_only) wanted.read_only = true;
    if (inherited.root_squash && !wanted.root_squash) wanted.root_squash = true;
    OverrideInheritedPolicies(file_system);
  }
  OPENEFS_ASSIGN_OR_RETURN(
      *file_system.mutable_policy(),
      WithExportOptions(file_system.policy(), wanted.read_only, wanted.root_squash));
  draft.Put(efs_keys::FileSystem(file_system.account(), file_system.id()), file_system);
  return absl::OkStatus();
}

absl::Status PutOwnSecurityGroup(Draft& draft, const pb::EfsFileSystem& file_system,
                                 const std::vector<std::string>& networks) {
  constexpr size_t kMostRules = 60;  // EC2's quota
  constexpr int kRulePort = 2049;    // it stands for whichever port the front-ends use
  if (networks.size() > kMostRules)
    return absl::InvalidArgumentError(
        absl::StrCat("at most ", kMostRules, " networks can be allowed"));
  if (IsServedAtHostAddresses(draft, file_system)) {
    return absl::FailedPreconditionError(
        file_system.id() +
        " is served at the hosts' own addresses, which have no security groups. "
        "First run `openefs cluster set --first-file-system closed`");
  }
  const std::string& account = file_system.account();
  const std::string id = OwnSecurityGroupId(file_system.id());
  auto group = FindSecurityGroup(draft, account, id).value_or(pb::EfsSecurityGroup());
  group.set_id(id);
  group.set_account(account);
  group.set_name("openefs-" + file_system.id());
  group.set_description("Networks that may mount " + file_system.id());
  const std::string name_key = efs_keys::SecurityGroupName(account, group.name());
  if (const std::string named = draft.FindText(name_key); !named.empty() && named != id)
    return absl::FailedPreconditionError(named + " already has the name " + group.name());
  group.clear_ingress();
  for (const std::string& network : std::set(networks.begin(), networks.end())) {
    pb::EfsSecurityGroup::Rule* const rule = group.add_ingress();
    rule->set_protocol("tcp");
    rule->set_from_port(kRulePort);
    rule->set_to_port(kRulePort);
    rule->add_cidrs(network);
  }
  draft.Put(efs_keys::SecurityGroup(account, id), group);
  draft.PutText(name_key, id);
  return absl::OkStatus();
}

// `place` is a key below efs_keys::MountTargetsOf.
absl::Status AttachOwnSecurityGroup(metadata::RecordStore& records, const std::string& place) {
  return Decide(records, [&](Draft& draft) {
    const std::string key = draft.FindText(place);
    auto target = key.empty() ? std::nullopt : draft.Find<pb::EfsMountTarget>(key);
    if (!target) return false;
    const bool has_default = target->security_groups().empty() ||
                             std::ranges::count(target->security_groups(),
                                                DefaultSecurityGroupId(target->account())) > 0;
    if (!target->access_point().empty() && !has_default) return false;
    target->clear_security_groups();
    target->clear_default_group_named();
    target->add_security_groups(OwnSecurityGroupId(target->file_system()));
    draft.Put(key, *target);
    draft.PutText(efs_keys::SecurityGroupUse(target->account()),
                  absl::BytesToHexString(SystemRandom::Get()->Bytes(8)));
    return true;
  });
}

bool AdmitsNobody(const pb::AccessRules& rules) {
  return !rules.any_client() && rules.clients().empty();
}

std::string WhoCanMountText(const pb::AccessRules& rules, bool is_replica) {
  constexpr int kMostNamedNetworks = 8;
  const auto& clients = rules.clients();
  if (AdmitsNobody(rules)) {
    return absl::StrCat(
        "Only tunnels with an access key can mount it, because ",
        rules.no_mount_targets() ? "it has no mount target." : "its mount targets admit nobody.");
  }
  const int named = std::min(clients.size(), kMostNamedNetworks);
  std::string text = "Any client that reaches it";
  if (!rules.any_client() || (named > 0 && !metadata::AdmitsAll(rules, IpFamily::kIpv6))) {
    text = absl::StrCat("Clients in ", rules.any_client() ? "0.0.0.0/0, " : "",
                        absl::StrJoin(clients.begin(), clients.begin() + named, ", "));
    if (named < clients.size()) absl::StrAppend(&text, " and ", clients.size() - named, " more");
  }
  const ExportOptions options = CombinedExportOptions(rules);
  const bool is_exact = !options.has_other_statements;
  absl::StrAppend(&text, " can mount it",
                  options.read_only || is_replica ? " read-only"
                  : is_exact                      ? " and write"
                                                  : "",
                  is_exact ? "" : " as far as its policy allows");
  if (options.root_squash) return text + ", and root is squashed.";
  return text + (is_exact ? ", also as root." : ".");
}

// A client that mounts by name may choose an address at which nobody is admitted.
absl::StatusOr<std::string> ClosedFamiliesText(metadata::RecordStore& records,
                                               const std::string& file_system,
                                               const pb::AccessRules& rules) {
  if (AdmitsNobody(rules)) return "";
  std::set<IpFamily> closed;
  OPENEFS_RETURN_IF_ERROR(ForEachIndexedRecord<pb::EfsMountTarget>(
      records, efs_keys::MountTargetsOf(file_system), [&](const pb::EfsMountTarget& target) {
        if (!target.access_point().empty()) return;
        for (const std::string& address : metadata::AddressesOf(target))
          closed.insert(FamilyOf(address));
      }));
  if (rules.any_client()) closed.erase(IpFamily::kIpv4);
  for (const std::string& block : rules.clients()) closed.erase(FamilyOf(block));
  if (closed.empty()) return "";
  return absl::StrCat(" Its ", FamilyName(*closed.begin()), " addresses admit nobody.");
}

}  // namespace

absl::Status RestrictFileSystem(metadata::RecordStore& records, const std::string& account,
                                const std::string& id, const Restrictions& restrictions) {
  OPENEFS_RETURN_IF_ERROR(DecideOrFail(records, [&](Draft& draft) {
    auto file_system = draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(account, id));
    if (!file_system) return absl::NotFoundError("there is no file system " + id);
    if (file_system->state() != pb::EFS_AVAILABLE)
      return absl::FailedPreconditionError(id + " is not available");
    if (restrictions.client_networks_only) {
      file_system->set_client_networks_only(true);
      draft.Put(efs_keys::FileSystem(account, id), *file_system);
    }
    if (!restrictions.networks.empty())
      OPENEFS_RETURN_IF_ERROR(PutOwnSecurityGroup(draft, *file_system, restrictions.networks));
    if (!restrictions.read_only && !restrictions.root_squash) return absl::OkStatus();
    return PutExportOptions(draft, *file_system, restrictions);
  }));
  if (restrictions.networks.empty()) return absl::OkStatus();
  return metadata::ForEachRecord(
      records, efs_keys::MountTargetsOf(id),
      [&](const metadata::Record& place) { return AttachOwnSecurityGroup(records, place.key); });
}

absl::StatusOr<std::string> SummarizeAccess(metadata::RecordStore& records,
                                            const pb::EfsFileSystem& file_system) {
  OPENEFS_ASSIGN_OR_RETURN(const pb::AccessRules stored, ReadAccessRules(records, file_system));
  OPENEFS_ASSIGN_OR_RETURN(const auto networks, ReadClientNetworks(records));
  const pb::AccessRules rules = WithClientNetworks(stored, networks);
  if (AdmitsNobody(rules) && !AdmitsNobody(stored)) {
    return absl::StrCat(
        "No other host can mount it without an access key, because no client ",
        "network reaches it: see --client-networks in `openefs cluster set --help`.");
  }
  OPENEFS_ASSIGN_OR_RETURN(const auto of_access_points,
                           records.List(efs_keys::MountTargetsOf(file_system.id()) + "~", "", 1));
  OPENEFS_ASSIGN_OR_RETURN(const std::string closed,
                           ClosedFamiliesText(records, file_system.id(), rules));
  return WhoCanMountText(rules, file_system.replication_destination()) + closed +
         (of_access_points.records.empty()
              ? ""
              : " The mount targets of its access points may admit other clients.");
}

}  // namespace openefs::control
