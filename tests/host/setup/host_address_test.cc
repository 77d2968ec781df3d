#include "host/setup/host_address.h"

#include <catch2/catch.hpp>

#include "common/files.h"
#include "host/setup/move_roles.h"
#include "tests/host/connection/recorded_remarks.h"
#include "tests/host/setup/temp_host.h"

namespace openefs {
namespace {

TEST_CASE("host address: what other hosts cannot call is refused") {
  HostOptions options;
  options.no_start = true;
  RecordedRemarks remarks;
  for (const char* address :
       {"0.0.0.0", "::", "10.0.1.256", "10.0.1.1:7001", "fe80::1", "-a.example", "a..example"})
    CHECK(absl::IsInvalidArgument(CheckHostAddress(options, address, "::", remarks)));
  for (const char* address : {"10.0.1.1", "fd00::1", "nas-1.example"})
    CHECK(CheckHostAddress(options, address, "::", remarks).ok());
  CHECK(absl::IsInvalidArgument(CheckHostAddress(options, "fd00::1", "0.0.0.0", remarks)));
}

TEST_CASE("host address: it is spelled as the kernel does, and a founder keeps the one it has") {
  TempHost host;
  host.options.no_start = true;
  host.options.address = "[FD00:0::11]";
  RecordedRemarks remarks;
  CHECK(ChooseHostAddress(host.options, {}, "", remarks).value() == "fd00::11");
  REQUIRE(host.Plan().ok());
  CHECK(ChooseHostAddress(host.options, host.roles, "", remarks).value() == TempHost::kAddress);
}

TEST_CASE("host address: one among the mount targets' is refused with a wildcard, or else noted") {
  const std::vector<SubnetConfig> subnets = {{"az-a", "10.0.1.128/25"}};
  RecordedRemarks remarks;
  CHECK(CheckOutsideSubnets("10.0.1.11", "0.0.0.0", subnets, remarks).ok());
  CHECK_FALSE(CheckOutsideSubnets("10.0.1.200", "0.0.0.0", subnets, remarks).ok());
  CHECK(remarks.notes.empty());
  CHECK(CheckOutsideSubnets("10.0.1.200", "10.0.1.200", subnets, remarks).ok());
  CHECK(remarks.notes.size() == 1);
}

TEST_CASE("host address: a move keeps ports, directories and the operator's own lines") {
  TempHost host;
  REQUIRE(host.Plan().ok());
  host.Write();
  const std::string& etc = host.options.config_dir;
  const std::string file = ConfigPath(etc, "metadata");
  const std::string tuned = "read_leases: false  # our clocks jump\n";
  REQUIRE(WriteFileDurably(file, ReadSmallFile(file).value() + tuned).ok());

  const HostMove move{"127.0.0.2", "127.0.0.2", {{1, "az-a", "127.0.0.2:7001", 5}}};
  REQUIRE(MoveRoles(etc, ReadHostRoles(etc).value(), move).ok());
  host.roles = ReadHostRoles(etc).value();
  for (const HostRole& role : host.roles) {
    CHECK(AdvertisedHost(role.config) == "127.0.0.2");
    CHECK(role.config.metadata_nodes.at(0).address == "127.0.0.2:7001");
  }
  CHECK(host.Config("datanode-disk1").calls_listen == "127.0.0.2:7002");
  CHECK(host.Config("metadata").data_dir == host.options.data_dir + "/metadata");
  CHECK_THAT(ReadSmallFile(file).value(), Catch::Contains(tuned));
}

}  // namespace
}  // namespace openefs
