#include "host/membership/leave_plan.h"

#include <catch2/catch.hpp>

namespace openefs {
namespace {

using enum LeaveStep;
using Steps = std::vector<LeaveStep>;

std::vector<HostRole> HostWith(const std::vector<Role>& kinds) {
  std::vector<HostRole> roles(kinds.size());
  for (size_t i = 0; i < kinds.size(); ++i) roles[i].config.role = kinds[i];
  return roles;
}

std::vector<HostRole> WholeHost() {
  return HostWith({Role::kMetadata, Role::kDataNode, Role::kControl, Role::kFrontend});
}

TEST_CASE("leave plan: no role stops before the data is known to be elsewhere") {
  CHECK(PlanLeave({}, WholeHost(), "").value() ==
        Steps{kDrainDataNodes, kCheckBlobs, kStopFrontEnd, kStopDataNodes, kRemoveDataNodes,
              kEndOwnHalt, kRemoveReplica, kStopOtherRoles});
}

TEST_CASE(
    "leave plan: a host that cannot be drained needs --force, and is checked once it is down") {
  CHECK(absl::IsFailedPrecondition(PlanLeave({}, WholeHost(), "1 in az-a").status()));
  CHECK(PlanLeave({.force = true}, WholeHost(), "1 in az-a").value() ==
        Steps{kStopFrontEnd, kStopDataNodes, kAwaitDataNodesDown, kCheckBlobs, kRemoveDataNodes,
              kEndOwnHalt, kRemoveReplica, kStopOtherRoles});
}

TEST_CASE("leave plan: undrained data goes unchecked only on request") {
  const std::vector<HostRole> disks = HostWith({Role::kDataNode});
  CHECK(absl::IsFailedPrecondition(PlanLeave({.force = true}, disks, "1 in az-a").status()));
  CHECK(absl::IsFailedPrecondition(PlanLeave({.skip_data_check = true}, disks, "1").status()));
  CHECK(PlanLeave({.force = true, .skip_data_check = true}, disks, "1 in az-a").value() ==
        Steps{kStopDataNodes, kAwaitDataNodesDown, kRemoveDataNodes, kEndOwnHalt, kStopOtherRoles});
}

TEST_CASE("leave plan: a host without disks drains and checks nothing") {
  CHECK(PlanLeave({}, HostWith({Role::kControl, Role::kFrontend}), "").value() ==
        Steps{kStopFrontEnd, kEndOwnHalt, kStopOtherRoles});
}

}  // namespace
}  // namespace openefs
