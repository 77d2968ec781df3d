#include "server/exports/standby_zones.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>

#include <algorithm>
#include <bit>
#include <memory>

#include "absl/strings/str_cat.h"
#include "common/address_pool.h"
#include "common/log.h"
#include "proto/efs_keys.h"

namespace openefs::nfs4 {
namespace {

// An interface is rarely reconfigured, and may have thousands of addresses to list.
constexpr int64_t kLinkCheckMs = 30'000;

in_addr_t Ipv4BitsOf(const sockaddr* address) {
  return reinterpret_cast<const sockaddr_in*>(address)->sin_addr.s_addr;
}

}  // namespace

std::vector<std::string> NetworksOf(const std::string& interface) {
  constexpr size_t kMostNetworks = 64;  // a heartbeat has a limited size
  std::vector<std::string> networks;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return networks;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(all, &::freeifaddrs);
  for (const ifaddrs* entry = all; entry != nullptr; entry = entry->ifa_next) {
    const bool is_ipv4 = entry->ifa_addr != nullptr && entry->ifa_addr->sa_family == AF_INET;
    if (!is_ipv4 || entry->ifa_netmask == nullptr || entry->ifa_name != interface) continue;
    const in_addr_t mask = Ipv4BitsOf(entry->ifa_netmask);
    const in_addr_t base = Ipv4BitsOf(entry->ifa_addr) & mask;
    char text[INET_ADDRSTRLEN] = {};
    const std::string network =
        absl::StrCat(::inet_ntop(AF_INET, &base, text, sizeof text), "/", std::popcount(mask));
    if (networks.size() < kMostNetworks && std::ranges::count(networks, network) == 0)
      networks.push_back(network);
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
    const bool on_link = IsOnLink(interface_, subnet.cidr());
    if (on_link) zones.push_back(subnet.zone());
    if (logged_.contains(subnet.zone()) && logged_[subnet.zone()] == on_link) continue;
    logged_[subnet.zone()] = on_link;
    Log(LogLevel::kInfo, on_link ? "server.zone_standby" : "server.zone_in_other_network",
        {{"zone", subnet.zone()}, {"subnet", subnet.cidr()}, {"interface", interface_}});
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
