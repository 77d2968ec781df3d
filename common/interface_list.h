// The IP addresses of this host's network interfaces.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace openefs {

struct InterfaceAddress {
  std::string interface;  // "eth0", or a label of it such as "eth0:efs"
  std::string address;
  std::string network;  // the CIDR block that the address lies in
  bool is_up = false;
  bool is_loopback = false;  // the interface
};

// Link-local IPv6 addresses are left out, because no other network reaches them and they mean
// nothing without their interface. Nothing: the kernel does not answer.
std::optional<std::vector<InterfaceAddress>> ListInterfaceAddresses();

}  // namespace openefs
