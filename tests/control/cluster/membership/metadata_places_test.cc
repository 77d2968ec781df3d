#include "control/cluster/membership/metadata_places.h"

#include <catch2/catch.hpp>

#include "tests/control/support/groups.h"

namespace openefs::control {
namespace {

bool Take(metadata::RecordStore& records, const std::string& zone, const std::string& address,
          const std::vector<MetadataNodeConfig>& members = {}) {
  const absl::StatusOr<bool> taken = TakeMetadataPlace(records, zone, address, members);
  REQUIRE(taken.ok());
  return *taken;
}

}  // namespace

TEST_CASE("the first host of each of three zones has its metadata replica") {
  Groups groups;
  metadata::RecordStore records(&groups);
  CHECK(Take(records, "az-a", "10.0.1.11:7001"));
  CHECK_FALSE(Take(records, "az-a", "10.0.1.12:7001"));
  CHECK(Take(records, "az-b", "10.0.2.11:7001"));
  CHECK(Take(records, "az-c", "10.0.3.11:7001"));
  CHECK_FALSE(Take(records, "az-d", "10.0.4.11:7001"));
  SECTION("who asks again hears the same") {
    CHECK(Take(records, "az-b", "10.0.2.11:7001"));
    CHECK_FALSE(Take(records, "az-b", "10.0.2.12:7001"));
  }
  SECTION("a place that was left goes to the next host") {
    REQUIRE(LeaveMetadataPlace(records, "az-b").ok());
    CHECK(Take(records, "az-b", "10.0.2.12:7001"));
    CHECK_FALSE(Take(records, "az-b", "10.0.2.11:7001"));
  }
}

TEST_CASE("replicas that were added by hand count, too") {
  Groups groups;
  metadata::RecordStore records(&groups);
  const std::vector<MetadataNodeConfig> members = {{1, "az-a", "10.0.1.11:7001"},
                                                   {2, "az-b", "10.0.2.11:7001"}};
  CHECK_FALSE(Take(records, "az-b", "10.0.2.12:7001", members));
  CHECK(Take(records, "az-c", "10.0.3.11:7001", members));
  CHECK_FALSE(Take(records, "az-d", "10.0.4.11:7001", members));
}

}  // namespace openefs::control
