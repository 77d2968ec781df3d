// The addresses of a subnet that mount targets may have. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "absl/numeric/int128.h"
#include "common/ip_range.h"

namespace openefs {

class AddressPool {
 public:
  // "10.0.1.0/24" or "fd00:1::100/120". Empty if it is no range of addresses, or one of IPv6 that
  // is link-local or for multicast.
  explicit AddressPool(const std::string& cidr);

  // At most UINT32_MAX. A larger pool has further addresses, which At never gives.
  uint32_t size() const;
  // The addresses follow each other in a ring: any index is one.
  std::string At(uint64_t index) const;
  std::string Last() const;
  bool Contains(const std::string& address) const;
  // Whether all its addresses are in this CIDR block. False for an empty pool.
  bool IsWithin(const std::string& network) const;

 private:
  IpFamily family_ = IpFamily::kIpv4;
  absl::uint128 first_ = 0;
  absl::uint128 count_ = 0;
};

}  // namespace openefs
