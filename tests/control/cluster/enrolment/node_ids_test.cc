#include "control/cluster/enrolment/node_ids.h"

#include <catch2/catch.hpp>

#include "tests/control/support/groups.h"
#include "tests/control/support/overtaken_client.h"

namespace openefs::control {
namespace {

NodeId TakeDataNodeId(metadata::MetadataClient& client) {
  metadata::RecordStore records(&client);
  const absl::StatusOr<std::vector<NodeId>> ids = TakeNodeIds(records, {}, {{Role::kDataNode}});
  REQUIRE(ids.ok());
  return ids->front();
}

}  // namespace

TEST_CASE("two hosts that ask for the same roles at once get different ids") {
  Groups groups;
  NodeId faster = 0;
  OvertakenClient slower(&groups, [&] { faster = TakeDataNodeId(groups); });
  CHECK(TakeDataNodeId(slower) == 2);
  CHECK(faster == 1);
}

}  // namespace openefs::control
