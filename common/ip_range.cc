#include "common/ip_range.h"

#include <arpa/inet.h>

#include <algorithm>

#include "absl/strings/numbers.h"

namespace openefs {
namespace {

constexpr std::array<uint8_t, 12> kIpv4Prefix = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
constexpr int kIpv4PrefixBits = 96;
constexpr int kAddressBits = 128;

}  // namespace

std::optional<IpRange::Address> IpRange::ParseAddress(const std::string& text) {
  Address address{};
  if (::inet_pton(AF_INET6, text.c_str(), address.data()) == 1) return address;
  std::copy(kIpv4Prefix.begin(), kIpv4Prefix.end(), address.begin());
  if (::inet_pton(AF_INET, text.c_str(), address.data() + kIpv4Prefix.size()) == 1) return address;
  return std::nullopt;
}

bool IpRange::IsIpv4(const Address& address) {
  return std::equal(kIpv4Prefix.begin(), kIpv4Prefix.end(), address.begin());
}

std::optional<IpRange> IpRange::Parse(const std::string& text) {
  const size_t slash = text.find('/');
  const std::optional<Address> base = ParseAddress(text.substr(0, slash));
  if (!base) return std::nullopt;
  IpRange range;
  range.base_ = *base;
  range.prefix_bits_ = kAddressBits;
  if (slash == std::string::npos) return range;
  const int skipped = IsIpv4(*base) ? kIpv4PrefixBits : 0;
  int bits = 0;
  if (!absl::SimpleAtoi(text.substr(slash + 1), &bits)) return std::nullopt;
  if (bits < 0 || bits > kAddressBits - skipped) return std::nullopt;
  range.prefix_bits_ = skipped + bits;
  return range;
}

bool IpRange::Contains(const std::string& text) const {
  const std::optional<Address> address = ParseAddress(text);
  return address && HasPrefixOf(*address);
}

bool IpRange::Contains(const IpRange& other) const {
  return prefix_bits_ <= other.prefix_bits_ && HasPrefixOf(other.base_);
}

bool IpRange::HasPrefixOf(const Address& address) const {
  // Without this "::/0" would hold all of IPv4 too.
  if (IsIpv4(address) != IsIpv4(base_)) return false;
  const int whole = prefix_bits_ / 8;
  if (!std::equal(base_.begin(), base_.begin() + whole, address.begin())) return false;
  const int rest = prefix_bits_ % 8;
  return rest == 0 || ((base_[whole] ^ address[whole]) >> (8 - rest)) == 0;
}

}  // namespace openefs
