// Ranges of IP addresses, as policies and security groups name them. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

namespace openefs {

enum class IpFamily : uint8_t { kIpv4, kIpv6 };
inline constexpr std::array kIpFamilies = {IpFamily::kIpv4, IpFamily::kIpv6};

// Of an address or a CIDR block. A mapped address (::ffff:10.0.0.1) is IPv4, and so is other text.
IpFamily FamilyOf(const std::string& address_or_range);
// "10.0.0.1" for "::ffff:10.0.0.1", as a socket of both families names an IPv4 client.
std::string WithoutMapping(const std::string& address);
// "IPv4" or "IPv6".
const char* FamilyName(IpFamily family);
// "0.0.0.0/0" or "::/0".
const char* AllAddresses(IpFamily family);

class IpRange {
 public:
  // "10.0.0.0/16", "2001:db8::/32", or one address; bits behind the prefix are ignored. Nothing if
  // it is none of these.
  static std::optional<IpRange> Parse(const std::string& text);

  // An IPv4 address in IPv6's form (::ffff:10.0.0.1) is the IPv4 address. False for what is no
  // address.
  bool Contains(const std::string& address) const;
  bool Contains(const IpRange& other) const;

  IpFamily family() const { return IsIpv4(base_) ? IpFamily::kIpv4 : IpFamily::kIpv6; }
  // From 0 to 32 or 128, by its family.
  int prefix_length() const;
  // The canonical form, without bits behind the prefix: "10.0.1.0/24", "2001:db8::7/128".
  std::string ToString() const;

 private:
  using Address = std::array<uint8_t, 16>;  // IPv4 in IPv6's form
  static std::optional<Address> ParseAddress(const std::string& text);
  static bool IsIpv4(const Address& address);
  bool HasPrefixOf(const Address& address) const;

  Address base_{};
  int prefix_bits_ = 0;  // of the 128
};

}  // namespace openefs
