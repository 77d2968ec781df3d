// The IPv4 addresses of a subnet that mount targets may have. Pure.
#pragma once

#include <cstdint>
#include <string>

namespace openefs {

class AddressPool {
 public:
  // "10.0.1.0/24". Empty if it is no range of IPv4 addresses.
  explicit AddressPool(const std::string& cidr);

  uint32_t size() const { return size_; }
  // The addresses follow each other in a ring: any index is one.
  std::string At(uint64_t index) const;
  bool Contains(const std::string& address) const;
  // Whether all its addresses are in this CIDR block. False for an empty pool.
  bool IsWithin(const std::string& network) const;

 private:
  uint32_t first_ = 0;
  uint32_t size_ = 0;
};

}  // namespace openefs
