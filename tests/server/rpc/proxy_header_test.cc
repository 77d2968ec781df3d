// Headers of balancers, right and wrong.
#include "server/rpc/proxy_header.h"

#include <catch2/catch.hpp>
#include <string>

#include "tests/server/support/proxy_header.h"

namespace openefs::rpc {
namespace {

using openefs::testing::AddressBytes;
using openefs::testing::ProxiedFrom;
using openefs::testing::ProxyHeader;

// "CLIENT>DESTINATION", "local", or what is wrong.
std::string Decode(const std::string& header) {
  const std::string start = header.substr(0, kProxyStartBytes);
  const auto rest_bytes = ProxyRestBytes(start);
  if (!rest_bytes.ok()) return std::string(rest_bytes.status().message());
  CHECK(header.size() == kProxyStartBytes + *rest_bytes);
  const auto addresses = DecodeProxyHeader(start, header.substr(kProxyStartBytes));
  if (!addresses.ok()) return std::string(addresses.status().message());
  if (!addresses->has_value()) return "local";
  return (*addresses)->client.to_string() + ">" + (*addresses)->destination.to_string();
}

std::string Ipv6() {
  return AddressBytes(AF_INET6, "2001:db8::7") + AddressBytes(AF_INET6, "fd00::1") + "\1\2\3\4";
}

TEST_CASE("a balancer says for whom a connection is") {
  CHECK(Decode(ProxiedFrom("192.0.2.7", "10.0.1.131")) == "192.0.2.7>10.0.1.131");
  CHECK(Decode(ProxyHeader(0x21, 0x21, Ipv6())) == "2001:db8::7>fd00::1");
  // Type 4, "nothing", 3 bytes long: what else it says is skipped.
  const std::string more("\4\0\3abc", 6);
  CHECK(Decode(ProxiedFrom("192.0.2.7", "10.0.1.131", more)) == "192.0.2.7>10.0.1.131");
  CHECK(Decode(ProxiedFrom("192.0.2.7", "10.0.1.131", std::string(4'084, 'x'))) ==
        "192.0.2.7>10.0.1.131");
}

TEST_CASE("a balancer may come for itself, whatever addresses it names") {
  CHECK(Decode(ProxyHeader(0x20, 0, "")) == "local");
  CHECK(Decode(ProxyHeader(0x20, 0x11, "cut")) == "local");
  CHECK(Decode(ProxyHeader(0x20, 0x77, Ipv6())) == "local");
}

TEST_CASE("headers that do not say for whom a connection is") {
  const std::string no_client = "its PROXY header names no client that came by TCP";
  CHECK(Decode(ProxyHeader(0x21, 0x00, "")) == no_client);
  CHECK(Decode(ProxyHeader(0x21, 0x12, std::string(12, '\1'))) == no_client);  // UDP
  CHECK(Decode(ProxyHeader(0x21, 0x31, std::string(216, 'u'))) == no_client);  // a UNIX socket
  CHECK(Decode(ProxyHeader(0x21, 0x41, Ipv6())) == no_client);
  const std::string cut = "its addresses are truncated";
  CHECK(Decode(ProxyHeader(0x21, 0x11, std::string(11, '\1'))) == cut);
  CHECK(Decode(ProxyHeader(0x21, 0x21, std::string(35, '\1'))) == cut);
  CHECK(Decode(ProxyHeader(0x21, 0x21, "")) == cut);
  CHECK(Decode(ProxyHeader(0x22, 0x11, std::string(12, '\1'))) ==
        "its PROXY header has a wrong command");
}

TEST_CASE("what is no header of version 2") {
  CHECK(Decode(ProxyHeader(0x11, 0x11, std::string(12, '\1'))) ==
        "its PROXY header is not of version 2");
  CHECK(Decode(ProxyHeader(0x21, 0x11, std::string(4'097, '\1'))) ==
        "its PROXY header has 4097 bytes");
  const std::string none = "it begins without a PROXY header of version 2";
  CHECK(Decode("PROXY TCP4 192.0.2.7 10.0.1.131 1 2\r\n") == none);  // version 1
  CHECK(Decode("\r\n\r\n") == none);
  std::string header = ProxiedFrom("192.0.2.7", "10.0.1.131");
  for (size_t i = 0; i < testing::kProxySignature.size(); ++i) {
    std::string spoiled = header;
    spoiled[i] ^= 1;
    CHECK(Decode(spoiled) == none);
  }
}

}  // namespace
}  // namespace openefs::rpc
