#include "control/cluster/membership/cluster_lease.h"

#include <catch2/catch.hpp>
#include <string>

#include "control/file_systems/provisioning/bootstrap.h"
#include "tests/control/support/system_group.h"

namespace openefs::control {

TEST_CASE("who was silent for longer than its lease hears that another has it") {
  SystemGroup group;
  REQUIRE(FormatCluster(group, std::string(16, 'c')).ok());
  const auto first = ClusterLease::Take(&group, "restart_host", 0);
  REQUIRE(first.ok());
  CHECK((*first)->Confirm().ok());
  group.AdvanceMs(60'000);
  const auto second = ClusterLease::Take(&group, "restart_host", 0);
  REQUIRE(second.ok());
  CHECK(absl::IsAborted((*first)->Confirm()));
  CHECK((*second)->Confirm().ok());
}

}  // namespace openefs::control
