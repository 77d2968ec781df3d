#include "control/cluster/membership/restart_halt.h"

#include <catch2/catch.hpp>

#include "tests/control/support/groups.h"

namespace openefs::control {

TEST_CASE("a restart that failed holds up the other hosts until it has ended well there") {
  Groups groups;
  metadata::RecordStore records(&groups);
  CHECK(FindHaltedRestart(records, "10.0.0.1")->empty());
  REQUIRE(HaltRestarts(records, "10.0.0.1", "frontend").ok());
  CHECK(FindHaltedRestart(records, "10.0.0.1")->empty());  // it may try again
  CHECK(*FindHaltedRestart(records, "10.0.0.11") ==
        "10.0.0.1 frontend did not come back after its restart");
  REQUIRE(HaltRestarts(records, "10.0.0.11", "control").ok());  // by --anyway
  REQUIRE(ResumeRestarts(records, "10.0.0.11").ok());
  CHECK_FALSE(FindHaltedRestart(records, "10.0.0.2")->empty());
  REQUIRE(ResumeRestarts(records, "10.0.0.1").ok());
  CHECK(FindHaltedRestart(records, "10.0.0.2")->empty());
}

}  // namespace openefs::control
