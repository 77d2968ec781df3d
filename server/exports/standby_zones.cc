#include "server/exports/standby_zones.h"

#include <algorithm>

#include "common/address_pool.h"
#include "common/interface_list.h"
#include "common/log.h"
#include "proto/efs_keys.h"

namespace openefs::nfs4 {
namespace {

// An interface is rarely reconfigured, and may have thousands of addresses to list.
constexpr int64_t kLinkCheckMs = 30'000;

}  // namespace

std::vector<std::string> NetworksOf(const std::string& interface) {
  constexpr size_t kMostNetworks = 64;  // a heartbeat has a limited size
  std::vector<std::string> networks;
  for (const InterfaceAddress& each :
       ListInterfaceAddresses().value_or(std::vector<InterfaceAddress>())) {
    // Floating addresses have a label in IPv4, and this length in IPv6.
    if (each.interface != interface || each.network.ends_with("/128")) continue;
    if (networks.size() < kMostNetworks && std::ranges::count(networks, each.network) == 0)
      networks.push_back(each.network);
  }
  return networks;
}

bool IsOnLink(const std::string& interface, const std::string& cidr) {
  return std::ranges::any_of(NetworksOf(interface), [&](const std::string& network) {
    return AddressPool(cidr).IsWithin(network);
  });
}

void StandbyZones::Update(const std::vector<metadata::Record>& changed) {
  const int64_t now_ms = clock_->MonotonicMs();
  for (const metadata::Record& record : changed) {
    pb::EfsNetwork network;
    if (record.key != efs_keys::Network() || !network.ParseFromString(record.value)) continue;
    network_ = std::move(network);
    next_check_ms_ = now_ms;
  }
  if (now_ms < next_check_ms_) return;
  next_check_ms_ = now_ms + kLinkCheckMs;
  std::vector<std::string> zones;
  for (const pb::EfsNetwork::Subnet& subnet : network_.subnets()) {
    if (subnet.zone() == own_zone_) continue;
    const std::string& cidr = subnet.cidr().empty() ? subnet.ipv6_cidr() : subnet.cidr();
    const bool on_link = IsOnLink(interface_, cidr);
    if (on_link) zones.push_back(subnet.zone());
    if (logged_.contains(subnet.zone()) && logged_[subnet.zone()] == on_link) continue;
    logged_[subnet.zone()] = on_link;
    Log(LogLevel::kInfo, on_link ? "server.zone_standby" : "server.zone_in_other_network",
        {{"zone", subnet.zone()}, {"subnet", cidr}, {"interface", interface_}});
  }
  std::vector<std::string> networks = NetworksOf(interface_);
  MutexLock lock(mu_);
  zones_ = std::move(zones);
  networks_ = std::move(networks);
}

std::vector<std::string> StandbyZones::networks() const {
  MutexLock lock(mu_);
  return networks_;
}

std::vector<std::string> StandbyZones::zones() const {
  MutexLock lock(mu_);
  return zones_;
}

}  // namespace openefs::nfs4
