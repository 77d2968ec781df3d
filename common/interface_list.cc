#include "common/interface_list.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>

#include <bit>
#include <cstdint>
#include <memory>
#include <span>

#include "absl/strings/str_cat.h"
#include "common/ip_range.h"

namespace openefs {
namespace {

std::span<const uint8_t> AddressBytesIn(const sockaddr& address, int family) {
  if (family == AF_INET6) return reinterpret_cast<const sockaddr_in6&>(address).sin6_addr.s6_addr;
  const in_addr& ipv4 = reinterpret_cast<const sockaddr_in&>(address).sin_addr;
  return {reinterpret_cast<const uint8_t*>(&ipv4), sizeof ipv4};
}

std::optional<InterfaceAddress> ReadInterfaceEntry(const ifaddrs& entry) {
  if (entry.ifa_addr == nullptr || entry.ifa_netmask == nullptr) return std::nullopt;
  const int family = entry.ifa_addr->sa_family;
  if (family != AF_INET && family != AF_INET6) return std::nullopt;
  char text[INET6_ADDRSTRLEN] = {};
  ::inet_ntop(family, AddressBytesIn(*entry.ifa_addr, family).data(), text, sizeof text);
  int prefix_length = 0;
  for (const uint8_t byte : AddressBytesIn(*entry.ifa_netmask, family))
    prefix_length += std::popcount(byte);
  const auto network = IpRange::Parse(absl::StrCat(text, "/", prefix_length));
  if (!network || IpRange::Parse("fe80::/10")->Contains(text)) return std::nullopt;
  return InterfaceAddress{entry.ifa_name, text, network->ToString(),
                          (entry.ifa_flags & IFF_UP) != 0, (entry.ifa_flags & IFF_LOOPBACK) != 0};
}

}  // namespace

std::optional<std::vector<InterfaceAddress>> ListInterfaceAddresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return std::nullopt;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(first, &::freeifaddrs);
  std::vector<InterfaceAddress> all;
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    if (auto address = ReadInterfaceEntry(*entry)) all.push_back(*std::move(address));
  }
  return all;
}

}  // namespace openefs
