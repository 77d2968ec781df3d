#include "server/relay/mount_arguments.h"

#include <sys/mount.h>

#include <catch2/catch.hpp>
#include <string>

namespace openefs::relay {
namespace {

TEST_CASE("relay: options of fstab become flags and data of mount(2)") {
  const auto made = MakeMountArguments(
      {"127.130.0.1", 299}, "/a b",
      {"defaults,ro,nosuid,_netdev,,x-systemd.automount", "suid,vers=4.2,context=\"a:s0:c1,ro\""});
  REQUIRE(made.ok());
  CHECK(made->source == "127.130.0.1:/a b");
  CHECK(made->flags == MS_RDONLY);
  CHECK(made->data ==
        "vers=4.2,rsize=1048576,wsize=1048576,hard,timeo=600,retrans=2,vers=4.2,"
        "context=\"a:s0:c1,ro\",proto=tcp,clientaddr=127.0.0.1,addr=127.130.0.1,port=299");
}

TEST_CASE("relay: options that cannot work are named") {
  const std::string option =
      GENERATE("vers=4.0", "nfsvers=3", "minorversion=0", "noresvport", "port=2049", "xprtsec=tls");
  const absl::Status status = MakeMountArguments({}, "/", {"hard," + option}).status();
  CHECK(absl::IsInvalidArgument(status));
  CHECK_THAT(std::string(status.message()), Catch::Contains(option));
}

TEST_CASE("relay: addresses of front-ends") {
  const auto parsed = [](const std::string& address) {
    const auto place = ParseFrontEndAddress(address);
    return place ? place->host + " " + std::to_string(place->port) : "malformed";
  };
  CHECK(parsed("10.0.1.11") == "10.0.1.11 2050");
  CHECK(parsed("openefs-0.storage.svc:2051") == "openefs-0.storage.svc 2051");
  CHECK(parsed("fd00::7") == "fd00::7 2050");
  CHECK(parsed("[fd00::7]") == "fd00::7 2050");
  CHECK(parsed("[fd00::7]:9") == "fd00::7 9");
  for (const char* address :
       {"", ":2050", "host:", "host:0", "host:65536", "a b", "tls://host:1"}) {
    CHECK(parsed(address) == "malformed");
  }
}

}  // namespace
}  // namespace openefs::relay
