#include "server/exports/host_networks.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/ip_range.h"
#include "common/log.h"
#include "metadata/client/client_networks.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs::nfs4 {
namespace {

// An interface is rarely reconfigured, and may have thousands of addresses to list.
constexpr int64_t kLookMs = 10'000;
// Keeps the record, and the work for each new connection, small.
constexpr int kMostNetworks = 200;

// RFC 1918 and 4193. 100.64.0.0/10 is shared with a provider's other customers.
bool IsPrivate(const std::string& block) {
  return metadata::AnyContains({"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"},
                               block);
}

bool IsUnspecified(const std::string& address) { return address == "0.0.0.0" || address == "::"; }

// "eth0" for "eth0:1".
std::string DeviceOf(const InterfaceAddress& address) {
  return address.interface.substr(0, address.interface.find(':'));
}

std::set<std::string> ServingDevices(const ServingPlace& place,
                                     const std::vector<InterfaceAddress>& addresses) {
  const bool serves_at_all =
      place.floating_interface.empty() && std::ranges::any_of(place.listen, IsUnspecified);
  std::set<std::string> devices = {place.floating_interface};
  for (const InterfaceAddress& each : addresses) {
    if (serves_at_all || metadata::AnyContains(place.listen, each.address))
      devices.insert(DeviceOf(each));
  }
  return devices;
}

}  // namespace

std::vector<std::string> PrivateNetworksOf(const ServingPlace& place,
                                           const std::vector<InterfaceAddress>& addresses,
                                           const pb::EfsNetwork& network) {
  if (place.listen.empty() && place.floating_interface.empty()) return {};
  std::vector<std::string> ranges;  // of mount targets
  for (const pb::EfsNetwork::Subnet& subnet : network.subnets()) {
    for (std::string& range : metadata::RangesOf(subnet)) ranges.push_back(std::move(range));
    ranges.insert(ranges.end(), subnet.replaced_cidrs().begin(), subnet.replaced_cidrs().end());
  }
  const auto is_served_in = [&](const std::string& block) {
    const auto is_in = [&](const auto& inner) { return metadata::AnyContains({block}, inner); };
    return std::ranges::any_of(place.listen, is_in) || std::ranges::any_of(ranges, is_in);
  };
  const std::set<std::string> devices = ServingDevices(place, addresses);
  std::set<std::pair<int, std::string>> found;
  for (const InterfaceAddress& each : addresses) {
    const auto own = IpRange::Parse(each.network);
    if (!own || !each.is_up) continue;
    const bool is_floating =
        own->ToString() == IpRange::Parse(each.address).value_or(*own).ToString() &&
        metadata::AnyContains(ranges, each.address);
    const bool counts = metadata::IsLoopback(each.network)
                            ? is_served_in(each.network)
                            : devices.contains(DeviceOf(each)) && IsPrivate(each.network);
    if (counts && !is_floating) found.emplace(own->prefix_length(), each.network);
  }
  std::vector<std::string> networks;
  for (const auto& [length, block] : found) {
    if (!metadata::AnyContains(networks, block)) networks.push_back(block);
  }
  return networks;
}

HostNetworkReporter::HostNetworkReporter(ServingPlace place, metadata::MetadataClient* client,
                                         const Clock* clock, std::shared_ptr<StopSignal> stop)
    : place_(std::move(place)),
      clock_(clock),
      store_(client, std::move(stop)),
      reported_{efs_keys::HostNetworks(), 0, ""} {}

void HostNetworkReporter::Take(const std::vector<metadata::Record>& news) {
  // A new cluster takes no records at first, and has a file system a moment later.
  if (has_failed_ && !news.empty()) next_look_ms_ = 0;
  for (const metadata::Record& record : news) {
    if (record.key == efs_keys::HostNetworks()) {
      reported_ = record;
    } else if (record.key == efs_keys::Network()) {
      network_.ParseFromString(record.value);
    } else if (record.key == efs_keys::Settings()) {
      settings_.ParseFromString(record.value);
    } else {
      continue;
    }
    next_look_ms_ = 0;
  }
  const int64_t now_ms = clock_->MonotonicMs();
  if (now_ms < next_look_ms_ || settings_.host_networks_excluded()) return;
  next_look_ms_ = now_ms + kLookMs;
  has_failed_ = !Report().ok();
}

pb::HostNetworks HostNetworkReporter::networks() const {
  MutexLock lock(mu_);
  return networks_;
}

// If another front-end was faster, its record arrives as news.
absl::Status HostNetworkReporter::Report() {
  pb::HostNetworks all;
  if (!all.ParseFromString(reported_.value)) all.Clear();
  const std::vector<std::string> known = metadata::ClientNetworksOf({}, all);
  std::vector<std::string> added;
  const auto addresses = ListInterfaceAddresses().value_or(std::vector<InterfaceAddress>());
  for (const std::string& block : PrivateNetworksOf(place_, addresses, network_)) {
    if (metadata::AnyContains(known, block) || all.networks_size() >= kMostNetworks) continue;
    pb::HostNetworks::Network& network = *all.add_networks();
    network.set_cidr(block);
    network.set_zone(place_.zone);
    added.push_back(block);
  }
  {
    MutexLock lock(mu_);
    networks_ = all;
  }
  if (added.empty()) return absl::OkStatus();
  const auto changed =
      store_.Change(metadata::RecordChange().Replace(reported_, all.SerializeAsString()));
  if (changed.value_or(false)) {
    Log(LogLevel::kInfo, "server.client_networks_added",
        {{"networks", metadata::NetworksText(added)}});
  }
  return changed.status();
}

}  // namespace openefs::nfs4
