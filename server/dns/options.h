// How a front-end serves the DNS names of file systems (docs/operators/dns.md).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/ip_range.h"

namespace openefs::dns {

struct ClientNetwork {
  IpRange range;
  std::string zone;
};

struct Options {
  std::vector<std::string> listen;  // numeric addresses; empty: no DNS
  uint16_t port = 53;
  bool required = false;  // otherwise an address that cannot be bound is only logged
  std::vector<ClientNetwork> networks;
};

}  // namespace openefs::dns
