// The PROXY protocol, version 2: with it a balancer begins each connection that it passes on, and
// says between which addresses its client has made it. Pure.
// https://www.haproxy.org/download/2.9/doc/proxy-protocol.txt, section 2.2
#pragma once

#include <boost/asio/ip/address.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"

namespace openefs::rpc {

// Of the first part of a header, which says how long the second one is.
inline constexpr size_t kProxyStartBytes = 16;

struct ProxiedAddresses {
  boost::asio::ip::address client;
  boost::asio::ip::address destination;  // where the client wanted to go
  uint16_t client_port = 0;
};

// Bytes of the second part. INVALID_ARGUMENT: no such header begins like this.
absl::StatusOr<size_t> ProxyRestBytes(std::string_view start);

// Both parts, whole. Nothing: the balancer has made the connection for itself, to see whether
// somebody answers. INVALID_ARGUMENT: it does not say for whom the connection is.
absl::StatusOr<std::optional<ProxiedAddresses>> DecodeProxyHeader(std::string_view start,
                                                                  std::string_view rest);

}  // namespace openefs::rpc
