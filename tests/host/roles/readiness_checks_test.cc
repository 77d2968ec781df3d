#include "host/roles/readiness_checks.h"

#include <catch2/catch.hpp>

#include "metadata/service/metadata_service.h"

namespace openefs {
namespace {

TEST_CASE("readiness: a metadata node is ready once each replica that votes is current") {
  metadata::MetadataStatus status;
  status.node_id = 1;
  status.node.formed = true;
  replication::GroupStatus& replica = status.groups.emplace_back();
  replica.group = kFirstNamespaceGroup;
  replica.configuration.voters = {1, 2, 3};
  CHECK_THAT(CheckReplicasAreCurrent(status).ToString(), Catch::Contains("knows no leader"));
  replica.leader = 2;
  CHECK(CheckReplicasAreCurrent(status).ok());
  replica.commit_index = 1'000'000;
  CHECK_THAT(CheckReplicasAreCurrent(status).ToString(), Catch::Contains("is catching up"));
  replica.configuration.voters = {2, 3, 4};
  CHECK(CheckReplicasAreCurrent(status).ok());
  status.node.sick_disk = "hangs";
  CHECK_FALSE(CheckReplicasAreCurrent(status).ok());
}

}  // namespace
}  // namespace openefs
