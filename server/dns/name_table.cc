#include "server/dns/name_table.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/crc64.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs::dns {
namespace {

// Mount targets usually get a part of the /24 or /64 that the zone's hosts are in.
bool IsNearSubnet(const std::string& client, const std::string& cidr) {
  const auto contains = [&client](const std::string& text) {
    const std::optional<IpRange> range = IpRange::Parse(text);
    return range.has_value() && range->Contains(client);
  };
  const char* const usual_length = FamilyOf(cidr) == IpFamily::kIpv4 ? "/24" : "/64";
  return contains(cidr) || contains(cidr.substr(0, cidr.find('/')) + usual_length);
}

}  // namespace

NameTable::NameTable(std::string own_zone, const std::string& suffix,
                     std::vector<ClientNetwork> networks)
    : own_zone_(std::move(own_zone)), networks_(std::move(networks)) {
  if (!suffix.empty()) suffixes_.emplace_back(absl::StripSuffix(suffix, "."));
}

void NameTable::Update(const std::vector<metadata::Record>& changed) {
  MutexLock lock(mu_);
  for (const metadata::Record& record : changed) {
    if (record.key.starts_with(efs_keys::AllMountTargets())) {
      UpdateTarget(record);
    } else if (record.key == efs_keys::Network() && !network_.ParseFromString(record.value)) {
      network_.Clear();
    }
  }
}

void NameTable::UpdateTarget(const metadata::Record& record) {
  if (const auto before = file_systems_.extract(record.key)) {
    Targets& targets = targets_.at(before.mapped());
    targets.erase(record.key);
    if (targets.empty()) targets_.erase(before.mapped());
  }
  pb::EfsMountTarget target;
  if (record.revision == 0 || !target.ParseFromString(record.value)) return;
  // A target that is still being created counts, so that its name exists once it is available.
  const bool is_served = target.state() != pb::EFS_DELETING && !target.address_rests();
  if (!is_served || !target.access_point().empty()) return;
  file_systems_[record.key] = target.file_system();
  targets_[target.file_system()][record.key] = target;
}

void NameTable::SetLiveZones(std::set<std::string> zones) {
  MutexLock lock(mu_);
  if (!zones.empty()) live_zones_ = std::move(zones);
}

Resolution NameTable::Resolve(const std::string& name, const std::string& client) const {
  MutexLock lock(mu_);
  if (network_.region().empty()) return {Resolution::kUnavailable};
  for (const std::string& suffix : suffixes_) {
    const std::string domain =
        absl::AsciiStrToLower(absl::StrCat("efs.", network_.region(), ".", suffix, "."));
    if (name == domain) return {Resolution::kApex, domain};
    if (!name.ends_with("." + domain)) continue;
    const pb::EfsMountTarget* target =
        Lookup(name.substr(0, name.size() - domain.size() - 1), client);
    if (target == nullptr) return {Resolution::kNoSuchName, domain};
    return {Resolution::kFound, domain, target->address(), target->ipv6_address()};
  }
  return {Resolution::kOtherDomain};
}

const pb::EfsMountTarget* NameTable::Lookup(const std::string& labels,
                                            const std::string& client) const {
  const size_t dot = labels.rfind('.');
  const bool names_zone = dot != std::string::npos;
  const auto found = targets_.find(names_zone ? labels.substr(dot + 1) : labels);
  if (found == targets_.end()) return nullptr;
  return names_zone ? InZone(found->second, labels.substr(0, dot)) : Nearest(found->second, client);
}

const pb::EfsMountTarget* NameTable::InZone(const Targets& targets, std::string zone) const {
  for (const pb::EfsNetwork::Subnet& subnet : network_.subnets()) {
    if (absl::EqualsIgnoreCase(subnet.zone_id(), zone)) zone = subnet.zone();
  }
  for (const auto& [key, target] : targets) {
    if (absl::EqualsIgnoreCase(target.zone(), zone)) return &target;
  }
  return nullptr;
}

const pb::EfsMountTarget* NameTable::Nearest(const Targets& targets,
                                             const std::string& client) const {
  const std::string zone = ZoneOf(client);
  // The hash spreads the clients of a dead zone over the other zones.
  const auto rank = [&](const Targets::value_type& entry) ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    const pb::EfsMountTarget& target = entry.second;
    return std::tuple(live_zones_.contains(target.zone()), target.zone() == zone,
                      Crc64(client + target.address() + target.ipv6_address()));
  };
  return &std::ranges::max_element(targets, {}, rank)->second;
}

std::string NameTable::ZoneOf(const std::string& client) const {
  for (const ClientNetwork& network : networks_) {
    if (network.range.Contains(client)) return network.zone;
  }
  std::set<std::string> near;
  for (const pb::EfsNetwork::Subnet& subnet : network_.subnets()) {
    if (IsNearSubnet(client, metadata::RangeOf(subnet, FamilyOf(client))))
      near.insert(subnet.zone());
  }
  return near.size() == 1 ? *near.begin() : own_zone_;
}

}  // namespace openefs::dns
