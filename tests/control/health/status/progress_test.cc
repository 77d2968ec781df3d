// The progress of repair and rebalancing.
#include <catch2/catch.hpp>

#include "absl/strings/str_cat.h"
#include "control/health/status/observation.h"
#include "tests/control/support/fakes.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::control {
namespace {

// The nodes 1 to 3 drain to the nodes 4 to 6. The first slot is moving.
std::shared_ptr<pb::ClusterState> DrainingCluster() {
  auto state = Cluster({pb::NODE_UP, pb::NODE_UP, pb::NODE_UP});
  for (const NodeId id : {4, 5, 6}) state->mutable_map()->add_data_nodes()->set_node_id(id);
  for (pb::DataNode& node : *state->mutable_map()->mutable_data_nodes()) {
    node.set_az(absl::StrCat("az-", node.node_id() % 3));
    node.set_draining(node.node_id() <= 3);
  }
  pb::PlaceMove* const move = state->mutable_map()->mutable_placement_groups(0)->mutable_move();
  move->set_from(1);
  move->set_to(4);
  state->set_time_ms(1'000'000);
  return state;
}

TEST_CASE("status: the time left for rebalancing includes slots that are not planned yet") {
  const auto state = DrainingCluster();
  metadata::testing::TestGroup system{kSystemGroup};
  JobFixture fixture(MakeMeasureRebalancingJob(), state,
                     [&](GroupId, const pb::Operation& op, pb::OperationResult& result) {
                       if (op.has_get_cluster_state()) {
                         *result.mutable_cluster_state() = *state;
                       } else {
                         result = system.Run({op});
                       }
                       return absl::OkStatus();
                     });
  const auto measure = [&] {
    state->mutable_map()->set_epoch(state->map().epoch() + 1);
    REQUIRE(fixture.job->HasWork(*state));
    REQUIRE(fixture.Run().ok());
    metadata::RecordStore records(&fixture.metadata);
    Observation seen;
    seen.state = *state;
    seen.rebalancing = ReadRebalancing(records).value();
    return DescribeProgress(seen).back();
  };
  CHECK(measure() == "Rebalancing: 1 slot moving, 0 of 3 done, time left not known yet");
  pb::PlacementGroup& group = *state->mutable_map()->mutable_placement_groups(0);
  group.clear_move();
  group.set_node_ids(0, 4);
  state->set_time_ms(state->time_ms() + 300'000);
  CHECK(measure() == "Rebalancing: 0 slots moving, 1 of 3 done, about 10 min left");
  group.set_node_ids(1, 5);
  group.set_node_ids(2, 6);
  CHECK(measure() == "Rebalancing: nothing to move");
  CHECK_FALSE(fixture.job->HasWork(*state));
}

TEST_CASE("status: new blobs and copies for rebalancing are queued but not degraded") {
  const auto state = DrainingCluster();
  const auto count = [&](uint64_t age_ms, uint32_t missing) {
    FakeMetadata metadata([&](GroupId, const pb::Operation&, pb::OperationResult& result) {
      auto* const repair = result.mutable_repairs()->add_repairs();
      *repair->mutable_id() = ToProto(BlobId::Make(1, state->time_ms() - age_ms, 1));
      repair->set_missing_mask(missing);
      return absl::OkStatus();
    });
    return CountRepairs(std::make_shared<StopSignal>(), metadata, *state).value();
  };
  CHECK(count(1'000, 0b010).degraded == 0);
  CHECK(count(90'000, 0b001).degraded == 0);
  CHECK(count(90'000, 0b010).degraded == 1);
  CHECK(count(90'000, 0b011).least_spare == 1);
  CHECK(count(1'000, 0b110).least_spare == 0);
  state->mutable_map()->mutable_data_nodes(0)->set_status(pb::NODE_DOWN);
  CHECK(count(1'000, 0b110).least_spare == -1);
}

}  // namespace
}  // namespace openefs::control
