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

IpFamily FamilyOf(const std::string& address_or_range) {
  const auto range =
      IpRange::Parse(address_or_range.substr(0, address_or_range.find_first_of("%/")));
  return range ? range->family() : IpFamily::kIpv4;
}

std::string WithoutMapping(const std::string& address) {
  const bool is_mapped = address.starts_with("::ffff:") && FamilyOf(address) == IpFamily::kIpv4;
  return is_mapped ? address.substr(address.rfind(':') + 1) : address;
}

const char* FamilyName(IpFamily family) { return family == IpFamily::kIpv4 ? "IPv4" : "IPv6"; }

const char* AllAddresses(IpFamily family) {
  return family == IpFamily::kIpv4 ? "0.0.0.0/0" : "::/0";
}

std::optional<IpRange::Address> IpRange::ParseAddress(const std::string& text) {
  Address address{};
  // A link-local client has its interface behind the address: fe80::1%eth0.
  const std::string unscoped = text.substr(0, text.find('%'));
  if (::inet_pton(AF_INET6, unscoped.c_str(), address.data()) == 1) return address;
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
  if (!base || text.find('%') != std::string::npos) return std::nullopt;
  IpRange range;
  range.base_ = *base;
  range.prefix_bits_ = kAddressBits;
  if (slash == std::string::npos) return range;
  int bits = 0;
  if (!absl::SimpleAtoi(text.substr(slash + 1), &bits)) return std::nullopt;
  // ::ffff:10.0.0.0/104 is 10.0.0.0/8.
  const bool counts_all_bits = text.find(':') != std::string::npos && bits >= kIpv4PrefixBits;
  const int skipped = IsIpv4(*base) && !counts_all_bits ? kIpv4PrefixBits : 0;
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

int IpRange::prefix_length() const { return prefix_bits_ - (IsIpv4(base_) ? kIpv4PrefixBits : 0); }

std::string IpRange::ToString() const {
  Address first = base_;
  for (int bit = prefix_bits_; bit < kAddressBits; ++bit) first[bit / 8] &= ~(0x80 >> bit % 8);
  const bool is_ipv4 = IsIpv4(base_);
  char text[INET6_ADDRSTRLEN] = {};
  ::inet_ntop(is_ipv4 ? AF_INET : AF_INET6, first.data() + (is_ipv4 ? kIpv4Prefix.size() : 0), text,
              sizeof text);
  return text + ("/" + std::to_string(prefix_length()));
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
