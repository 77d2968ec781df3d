#include "common/address_pool.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <optional>

namespace openefs {
namespace {

// As in a VPC the first four addresses (the network, its router and name server, one to spare) and
// the last are nobody's.
constexpr uint32_t kFirst = 4;
constexpr uint32_t kLast = 1;

// Front-ends themselves listen on low addresses, such as 127.1.0.1. Where there is plenty of room
// mount targets begin behind all that a host's configuration may name.
constexpr uint32_t kFirstOfMany = 256;
constexpr uint64_t kMany = 512;

int AddressBytesOf(IpFamily family) { return family == IpFamily::kIpv4 ? 4 : 16; }
int SocketFamilyOf(IpFamily family) { return family == IpFamily::kIpv4 ? AF_INET : AF_INET6; }

std::optional<absl::uint128> Parse(IpFamily family, const std::string& address) {
  std::array<uint8_t, sizeof(in6_addr)> bytes{};
  if (::inet_pton(SocketFamilyOf(family), address.c_str(), bytes.data()) != 1) return std::nullopt;
  absl::uint128 number = 0;
  for (int i = 0; i < AddressBytesOf(family); ++i) number = number << 8 | bytes[i];
  return number;
}

std::string Print(IpFamily family, absl::uint128 address) {
  std::array<uint8_t, sizeof(in6_addr)> bytes{};
  for (int i = AddressBytesOf(family) - 1; i >= 0; --i, address >>= 8)
    bytes[i] = static_cast<uint8_t>(address);
  char text[INET6_ADDRSTRLEN];
  ::inet_ntop(SocketFamilyOf(family), bytes.data(), text, sizeof text);
  return text;
}

// Loopback and mapped, link-local, and multicast addresses.
bool OverlapsSpecialIpv6(const IpRange& range) {
  return std::ranges::any_of(std::array{"::/16", "fe80::/10", "ff00::/8"}, [&](const char* text) {
    const IpRange special = *IpRange::Parse(text);
    return special.Contains(range) || range.Contains(special);
  });
}

}  // namespace

AddressPool::AddressPool(const std::string& cidr) {
  const std::optional<IpRange> range = IpRange::Parse(cidr);
  if (!range || range->prefix_length() < 1 || OverlapsSpecialIpv6(*range)) return;
  family_ = range->family();
  const std::optional<absl::uint128> base = Parse(family_, cidr.substr(0, cidr.find('/')));
  const absl::uint128 all = absl::uint128(1)
                            << (8 * AddressBytesOf(family_) - range->prefix_length());
  const uint32_t skipped = all >= kMany ? kFirstOfMany : kFirst;
  if (!base || all <= skipped + kLast) return;
  first_ = (*base & ~(all - 1)) + skipped;
  count_ = all - skipped - kLast;
}

uint32_t AddressPool::size() const {
  return static_cast<uint32_t>(std::min<absl::uint128>(count_, UINT32_MAX));
}

std::string AddressPool::At(uint64_t index) const {
  return Print(family_, first_ + index % size());
}

std::string AddressPool::Last() const { return Print(family_, first_ + count_ - 1); }

bool AddressPool::Contains(const std::string& address) const {
  const std::optional<absl::uint128> parsed = Parse(family_, address);
  return parsed && *parsed >= first_ && *parsed - first_ < count_;
}

bool AddressPool::IsWithin(const std::string& network) const {
  const auto range = IpRange::Parse(network);
  return count_ > 0 && range && range->Contains(At(0)) && range->Contains(Last());
}

}  // namespace openefs
