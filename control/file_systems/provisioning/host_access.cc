#include "control/file_systems/provisioning/host_access.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "common/policy/arn.h"
#include "common/policy/context.h"
#include "common/policy/mount_rights.h"
#include "common/return_if_error.h"
#include "control/core/resources/access_rules.h"
#include "metadata/client/admission.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

std::optional<pb::EfsFileSystem> FindFirstFileSystem(Draft& draft) {
  const std::string id = draft.FindText(efs_keys::FirstFileSystem());
  if (id.empty()) return std::nullopt;
  return draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(efs_keys::kUsualAccount, id));
}

bool AdmitsStranger(const pb::AccessRules::Policy& attached, const std::string& access_point,
                    IpFamily family) {
  policy::Request mount;
  mount.resource =
      policy::FileSystemArn(attached.region(), attached.account(), attached.file_system());
  // RFC 5737 and 3849: they stand for addresses that no policy names.
  mount.source_ip = family == IpFamily::kIpv4 ? "192.0.2.1" : "2001:db8::1";
  mount.secure_transport = true;  // anybody can use TLS
  mount.via_mount_target = true;
  if (!access_point.empty())
    mount.access_point =
        policy::AccessPointArn(attached.region(), attached.account(), access_point);
  policy::AddResourceTags(attached.tags(), &mount.context);
  return policy::DecideMount(mount, {},
                             policy::Policy::Load(policy::Kind::kFileSystem, attached.text()))
      .mount;
}

// Apart from security groups.
bool IsOpenAt(const pb::EfsMountTarget& target, const pb::EfsFileSystem& file_system,
              const pb::EfsNetwork& network, IpFamily family) {
  return !file_system.client_networks_only() &&
         !metadata::InheritsClients(file_system, target, family) &&
         std::ranges::all_of(
             PolicyRulesOf(file_system, network.region()).policies(),
             [&](const auto& each) { return AdmitsStranger(each, target.access_point(), family); });
}

// By key. Those that are missing or damaged are left out: front-ends admit nobody then.
template <typename Message>
std::map<std::string, Message> LookUpRecords(Draft& draft, const std::set<std::string>& keys) {
  std::map<std::string, Message> found;
  if (keys.empty()) return found;
  for (const metadata::Record& record : draft.Look({keys.begin(), keys.end()})) {
    if (Message message; record.revision != 0 && message.ParseFromString(record.value))
      found[record.key] = std::move(message);
  }
  return found;
}

void AddOpenFileSystems(Draft& draft, const std::vector<pb::EfsMountTarget>& targets,
                        const pb::EfsNetwork& network, std::set<std::string>& open) {
  std::set<std::string> group_keys, file_system_keys;
  for (const pb::EfsMountTarget& target : targets) {
    file_system_keys.insert(efs_keys::FileSystem(target.account(), target.file_system()));
    for (const std::string& id : target.security_groups())
      group_keys.insert(efs_keys::SecurityGroup(target.account(), id));
  }
  auto groups = LookUpRecords<pb::EfsSecurityGroup>(draft, group_keys);
  auto file_systems = LookUpRecords<pb::EfsFileSystem>(draft, file_system_keys);
  const auto is_open = [&](const pb::EfsMountTarget& target, const pb::EfsFileSystem& fs,
                           IpFamily family) {
    const auto admits_all = [&](const pb::EfsSecurityGroup::Rule& rule) {
      return metadata::CoversNfs(rule, static_cast<uint16_t>(network.nfs_port())) &&
             std::ranges::count(rule.cidrs(), AllAddresses(family)) > 0;
    };
    const auto has_such_rule = [&](const std::string& id) {
      return std::ranges::any_of(groups[efs_keys::SecurityGroup(target.account(), id)].ingress(),
                                 admits_all);
    };
    return std::ranges::any_of(target.security_groups(), has_such_rule) &&
           IsOpenAt(target, fs, network, family);
  };
  for (const pb::EfsMountTarget& target : targets) {
    const auto& fs = file_systems[efs_keys::FileSystem(target.account(), target.file_system())];
    for (const std::string& address : metadata::AddressesOf(target)) {
      if (!fs.id().empty() && is_open(target, fs, FamilyOf(address))) open.insert(fs.id());
    }
  }
}

}  // namespace

void SetFirstFileSystemClosed(Draft& draft, bool closed) {
  auto settings = draft.Find<pb::EfsSettings>(efs_keys::Settings()).value_or(pb::EfsSettings());
  settings.set_first_file_system_closed(closed);
  draft.Put(efs_keys::Settings(), settings);
  if (auto first = FindFirstFileSystem(draft); first && first->has_inherited_access()) {
    first->mutable_inherited_access()->set_clients_overridden(!closed);
    draft.Put(efs_keys::FileSystem(first->account(), first->id()), *first);
  }
}

absl::StatusOr<std::set<std::string>> FindOpenFileSystems(metadata::RecordStore& records,
                                                          const pb::EfsNetwork& network) {
  constexpr uint32_t kTargetsPerPage = 200;
  constexpr int kMostPages = 50;
  Draft draft(records, /*again=*/false);
  std::set<std::string> open;
  std::string after;
  for (int i = 0; i < kMostPages; ++i) {
    const auto page = draft.List(efs_keys::AllMountTargets(), after, kTargetsPerPage);
    std::vector<pb::EfsMountTarget> targets;
    for (const metadata::Record& record : page.records) {
      after = record.key;
      pb::EfsMountTarget target;
      if (target.ParseFromString(record.value)) targets.push_back(std::move(target));
    }
    AddOpenFileSystems(draft, targets, network, open);
    if (page.end) break;
  }
  const auto first = FindFirstFileSystem(draft);
  if (first && IsServedAtHostAddresses(draft, *first) &&
      IsOpenAt({}, *first, network, IpFamily::kIpv4))
    open.insert(first->id());
  // With a damaged record, front-ends admit nobody.
  if (!absl::IsDataLoss(draft.status())) OPENEFS_RETURN_IF_ERROR(draft.status());
  return open;
}

}  // namespace openefs::control
