#include "host/roles/zone_subnets.h"

#include <arpa/inet.h>

#include <bit>
#include <cstdint>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/address_pool.h"

namespace openefs {
namespace {

constexpr int kAddressBits = 32;

std::string Print(uint32_t address, int prefix_bits) {
  const in_addr printed{htonl(address)};
  char text[INET_ADDRSTRLEN];
  ::inet_ntop(AF_INET, &printed, text, sizeof text);
  return absl::StrCat(text, "/", prefix_bits);
}

}  // namespace

absl::StatusOr<std::vector<control::ZoneSubnet>> ZoneSubnets(
    const std::string& range, const std::vector<std::string>& zones) {
  std::vector<control::ZoneSubnet> subnets;
  if (range.empty()) {
    for (size_t i = 0; i < zones.size(); ++i) {
      subnets.push_back({zones[i], absl::StrCat("127.", i + 1, ".0.0/16")});
    }
    return subnets;
  }
  const std::pair<std::string, std::string> parts = absl::StrSplit(range, absl::MaxSplits('/', 1));
  in_addr base;
  int bits = 0;
  const bool is_range = ::inet_pton(AF_INET, parts.first.c_str(), &base) == 1 &&
                        absl::SimpleAtoi(parts.second, &bits) && bits >= 1 && bits <= kAddressBits;
  if (!is_range) {
    return absl::InvalidArgumentError(
        absl::StrCat(range, " is not an IPv4 CIDR block such as 172.18.128.0/17"));
  }
  const int zone_bits = bits + std::bit_width(zones.size() - 1);
  const uint64_t each = zone_bits > kAddressBits ? 0 : uint64_t{1} << (kAddressBits - zone_bits);
  const uint64_t first = ntohl(base.s_addr) & ~((uint64_t{1} << (kAddressBits - bits)) - 1);
  for (size_t i = 0; i < zones.size(); ++i) {
    const auto begin = static_cast<uint32_t>(first + i * each);
    subnets.push_back({zones[i], Print(begin, zone_bits)});
  }
  if (each > 0 && AddressPool(subnets.front().cidr).size() > 0) return subnets;
  return absl::InvalidArgumentError(
      absl::StrCat(range, " has too few addresses for ", zones.size(), " zones"));
}

}  // namespace openefs
