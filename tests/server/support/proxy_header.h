// What a balancer sends in front of a connection that it passes on.
#pragma once

#include <arpa/inet.h>

#include <catch2/catch.hpp>
#include <string>

namespace openefs::testing {

inline const std::string kProxySignature{"\r\n\r\n\0\r\nQUIT\n", 12};

// `command`: 0x20 LOCAL, 0x21 PROXY. `family`: 0x11 and 0x21, TCP over IPv4 and IPv6.
inline std::string ProxyHeader(int command, int family, const std::string& rest) {
  const auto length = static_cast<uint16_t>(rest.size());
  return kProxySignature + static_cast<char>(command) + static_cast<char>(family) +
         static_cast<char>(length >> 8) + static_cast<char>(length) + rest;
}

inline std::string AddressBytes(int family, const std::string& text) {
  std::string bytes(family == AF_INET ? 4 : 16, '\0');
  REQUIRE(::inet_pton(family, text.c_str(), bytes.data()) == 1);
  return bytes;
}

// Of a connection from `client` to `destination`, both IPv4. `more`: what else the balancer says.
inline std::string ProxiedFrom(const std::string& client, const std::string& destination,
                               const std::string& more = "", uint16_t client_port = 1023) {
  const std::string ports = {static_cast<char>(client_port >> 8), static_cast<char>(client_port), 8,
                             1};
  return ProxyHeader(
      0x21, 0x11,
      AddressBytes(AF_INET, client) + AddressBytes(AF_INET, destination) + ports + more);
}

}  // namespace openefs::testing
