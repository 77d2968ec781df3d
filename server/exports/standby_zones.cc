#include "server/exports/standby_zones.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>

#include <memory>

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

bool IsOnLink(const std::string& interface, const std::string& cidr) {
  const AddressPool pool(cidr);
  ifaddrs* all = nullptr;
  if (pool.size() == 0 || ::getifaddrs(&all) != 0) return false;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(all, &::freeifaddrs);
  const in_addr_t first = ::inet_addr(pool.At(0).c_str());
  const in_addr_t last = ::inet_addr(pool.At(pool.size() - 1).c_str());
  for (const ifaddrs* entry = all; entry != nullptr; entry = entry->ifa_next) {
    const bool is_ipv4 = entry->ifa_addr != nullptr && entry->ifa_addr->sa_family == AF_INET;
    if (!is_ipv4 || entry->ifa_netmask == nullptr || entry->ifa_name != interface) continue;
    const in_addr_t own = Ipv4BitsOf(entry->ifa_addr);
    if ((((own ^ first) | (own ^ last)) & Ipv4BitsOf(entry->ifa_netmask)) == 0) return true;
  }
  return false;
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
  MutexLock lock(mu_);
  zones_ = std::move(zones);
}

std::vector<std::string> StandbyZones::zones() const {
  MutexLock lock(mu_);
  return zones_;
}

}  // namespace openefs::nfs4
