// Ranges of IP addresses, as policies and security groups name them. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

namespace openefs {

class IpRange {
 public:
  // "10.0.0.0/16", "2001:db8::/32", or one address; bits behind the prefix are ignored. Nothing if
  // it is none of these.
  static std::optional<IpRange> Parse(const std::string& text);

  // An IPv4 address in IPv6's form (::ffff:10.0.0.1) is the IPv4 address. False for what is no
  // address.
  bool Contains(const std::string& address) const;
  bool Contains(const IpRange& other) const;

 private:
  using Address = std::array<uint8_t, 16>;  // IPv4 in IPv6's form
  static std::optional<Address> ParseAddress(const std::string& text);
  static bool IsIpv4(const Address& address);
  bool HasPrefixOf(const Address& address) const;

  Address base_{};
  int prefix_bits_ = 0;  // of the 128
};

}  // namespace openefs
