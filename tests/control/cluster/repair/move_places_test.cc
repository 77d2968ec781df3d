#include <catch2/catch.hpp>

#include "control/cluster/repair/jobs.h"
#include "tests/control/support/fakes.h"

namespace openefs::control {
namespace {

constexpr auto kUp = pb::NODE_UP;
constexpr auto kDown = pb::NODE_DOWN;

// Node 4 takes place 0 from node 1: three copies on nodes 1 to 3.
std::shared_ptr<pb::ClusterState> Moving(pb::NodeStatus third = kUp) {
  auto cluster = Cluster({kUp, kUp, third, kUp});
  for (pb::DataNode& node : *cluster->mutable_map()->mutable_data_nodes()) node.set_az("a");
  pb::PlacementGroup* group = cluster->mutable_map()->mutable_placement_groups(0);
  group->mutable_node_ids()->RemoveLast();
  group->set_membership(5);
  group->mutable_move()->set_place(0);
  group->mutable_move()->set_from(1);
  group->mutable_move()->set_to(4);
  group->mutable_move()->set_step(pb::PlaceMove::COPYING);
  return cluster;
}

// `blob` is in use, and so are `more` behind it.
struct Metadata {
  metadata::ClusterStatePtr cluster;
  BlobId blob = BlobId::Make(1, 5, 1);
  uint64_t more = 0;
  int advances = 0;
  int queued = 0;

  absl::Status operator()(GroupId, const pb::Operation& op, pb::OperationResult& result) {
    if (op.has_get_cluster_state()) *result.mutable_cluster_state() = *cluster;
    if (op.has_list_placed_blobs()) {
      result.mutable_placed_blobs()->set_end(true);
      for (BlobId id = blob; id.low <= blob.low + more; ++id.low) {
        if (id <= FromProto(op.list_placed_blobs().after())) continue;
        auto* placed = result.mutable_placed_blobs()->add_blobs();
        *placed->mutable_id() = ToProto(id);
        placed->set_length(1'000);
      }
    }
    advances += op.advance_moves().advances_size();
    queued += op.queue_repairs().repairs_size();
    return absl::OkStatus();
  }
};

struct MoveFixture {
  explicit MoveFixture(std::shared_ptr<pb::ClusterState> cluster)
      : metadata{cluster}, job(MakeMovePlacesJob(), cluster, std::ref(metadata)) {
    job.nodes[4]->fragment = 0;
  }
  // As long as repair may take, and more.
  void RunForMinutes() {
    for (int i = 0; i < 120; ++i) {
      REQUIRE(job.Run().ok());
      job.clock.AdvanceMs(2'000);
    }
  }

  Metadata metadata;
  JobFixture job;
};

}  // namespace

TEST_CASE("moving: a place has moved once its new node has everything") {
  MoveFixture fixture(Moving());
  fixture.job.nodes[1]->blobs = {fixture.metadata.blob};
  REQUIRE(fixture.job.Run().ok());
  CHECK(fixture.metadata.advances == 0);
  CHECK(fixture.metadata.queued == 1);
  fixture.RunForMinutes();
  CHECK(fixture.metadata.advances == 0);
  fixture.job.nodes[4]->blobs = {fixture.metadata.blob};
  fixture.RunForMinutes();
  CHECK(fixture.metadata.advances > 0);
}

TEST_CASE("moving: a long backlog is not queued again while repair works through it") {
  MoveFixture fixture(Moving());
  fixture.metadata.more = 2'999;
  const auto look = [&] {
    REQUIRE(fixture.job.Run().ok());
    fixture.job.clock.AdvanceMs(5'000);
  };
  for (int i = 0; i < 3; ++i) look();
  CHECK(fixture.metadata.queued == 3'000);
  SECTION("the end is checked in full") {
    for (uint64_t i = 2; i <= 3'000; ++i) fixture.job.nodes[4]->blobs.insert(BlobId::Make(1, 5, i));
    look();
    CHECK(fixture.metadata.queued == 3'001);
    CHECK(fixture.metadata.advances == 0);
  }
  SECTION("lost blobs do not hold it up") {
    fixture.RunForMinutes();
    CHECK(fixture.metadata.advances > 0);
  }
}

TEST_CASE("moving: swaps begin only on disks with room") {
  const uint64_t free_percent = GENERATE(12, 30);
  // Four sets of six disks, each with 16 groups.
  const auto cluster = Cluster(std::vector(24, kUp));
  pb::ClusterMap& map = *cluster->mutable_map();
  for (pb::DataNode& node : *map.mutable_data_nodes())
    node.set_az(std::to_string(node.node_id() % 3));
  map.clear_placement_groups();
  for (uint32_t id = 1; id <= 64; ++id) {
    pb::PlacementGroup& group = *map.add_placement_groups();
    group.set_id(id);
    group.set_code(pb::RS_3_3);
    for (uint32_t place = 1; place <= 6; ++place) group.add_node_ids(id % 4 * 6 + place);
  }
  int moves = 0;
  JobFixture job(MakeMovePlacesJob(), cluster,
                 [&](GroupId, const pb::Operation& op, pb::OperationResult& result) {
                   if (op.has_get_cluster_state()) *result.mutable_cluster_state() = *cluster;
                   moves += op.begin_moves().moves_size();
                   return absl::OkStatus();
                 });
  for (const auto& [id, node] : job.nodes) {
    node->reported.set_capacity_bytes(100);
    node->reported.set_free_bytes(free_percent);
    node->reported.set_live_bytes(100 - free_percent);
  }
  REQUIRE(job.Run().ok());
  CHECK((moves > 0) == (free_percent == 30));
}

TEST_CASE("moving: a blob that is lost for good holds up no place") {
  MoveFixture fixture(Moving());
  REQUIRE(fixture.job.Run().ok());
  CHECK(fixture.metadata.advances == 0);  // repair has its time
  fixture.RunForMinutes();
  CHECK(fixture.metadata.advances > 0);
}

TEST_CASE("moving: nothing is lost for good while a node that may have it is awaited") {
  const auto cluster = Moving(kDown);
  MoveFixture fixture(cluster);
  fixture.RunForMinutes();
  CHECK(fixture.metadata.advances == 0);
  cluster->set_time_ms(60 * 60 * 1'000);
  fixture.RunForMinutes();
  CHECK(fixture.metadata.advances > 0);
}

}  // namespace openefs::control
