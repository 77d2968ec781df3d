// Which addresses of a subnet mount targets get.
#include "common/address_pool.h"

#include <catch2/catch.hpp>

namespace openefs {

TEST_CASE("a small subnet loses its first four addresses and the last") {
  const AddressPool pool("10.0.1.0/28");
  CHECK(pool.size() == 11);
  CHECK(pool.At(0) == "10.0.1.4");
  CHECK(pool.At(10) == "10.0.1.14");
  CHECK(pool.At(11) == "10.0.1.4");
  CHECK_FALSE(pool.Contains("10.0.1.3"));
  CHECK(pool.Contains("10.0.1.4"));
  CHECK(pool.Contains("10.0.1.14"));
  CHECK_FALSE(pool.Contains("10.0.1.15"));
  CHECK_FALSE(pool.Contains("10.0.2.4"));
  CHECK_FALSE(pool.Contains("here"));
}

TEST_CASE("a large subnet leaves its low addresses to hosts") {
  const AddressPool pool("127.1.77.5/16");
  CHECK(pool.At(0) == "127.1.1.0");
  CHECK(pool.At(pool.size() - 1) == "127.1.255.254");
  CHECK_FALSE(pool.Contains("127.1.0.255"));
}

TEST_CASE("an IPv6 subnet follows the same rules, and may be far larger") {
  const AddressPool small("FD00:1::0100/120");
  CHECK(small.size() == 251);
  CHECK(small.At(0) == "fd00:1::104");
  CHECK(small.Last() == "fd00:1::1fe");
  CHECK(small.IsWithin("fd00:1::/64"));
  CHECK_FALSE(small.IsWithin("fd00:1::100/121"));
  CHECK_FALSE(small.IsWithin("0.0.0.0/0"));
  CHECK_FALSE(small.Contains("0.0.1.4"));
  CHECK_FALSE(AddressPool("0.0.1.0/24").Contains("::104"));

  const AddressPool large("2001:db8:0:7::/64");
  CHECK(large.size() == UINT32_MAX);
  CHECK(large.At(0) == "2001:db8:0:7::100");
  CHECK(large.Contains("2001:db8:0:7:ffff:ffff:ffff:fffe"));
  CHECK_FALSE(large.Contains("2001:db8:0:8::100"));

  for (const char* cidr : {"fe80::/64", "ff02::/112", "::ffff:10.0.0.0/120", "::/0", "fd00::/126"})
    CHECK(AddressPool(cidr).size() == 0);
}

TEST_CASE("a range has one family and one canonical text") {
  const auto canonical = [](const char* text) { return IpRange::Parse(text).value().ToString(); };
  CHECK(canonical("10.0.1.7/24") == "10.0.1.0/24");
  CHECK(canonical("2001:DB8:0:0::7") == "2001:db8::7/128");
  CHECK(canonical("2001:db8:ffff::/35") == "2001:db8:e000::/35");
  CHECK(canonical("::ffff:10.9.0.0/104") == "10.0.0.0/8");
  CHECK(FamilyOf("::ffff:10.0.0.1") == IpFamily::kIpv4);
  CHECK(FamilyOf("fe80::1%eth0") == IpFamily::kIpv6);
  CHECK(WithoutMapping("::ffff:10.0.0.1") == "10.0.0.1");
  CHECK(WithoutMapping("::ffff:1:2:3") == "::ffff:1:2:3");
  CHECK(IpRange::Parse("::/0")->Contains("fe80::1%eth0"));
  CHECK_FALSE(IpRange::Parse("fe80::1%eth0").has_value());
}

TEST_CASE("what is no subnet has no addresses") {
  for (const char* cidr : {"", "10.0.0.0", "10.0.0.0/33", "10.0.0.0/x", "10.0.0.0/31", "::/64"}) {
    CHECK(AddressPool(cidr).size() == 0);
    CHECK_FALSE(AddressPool(cidr).Contains("10.0.0.0"));
  }
}

}  // namespace openefs
