#include "metadata/contract/usable_space.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <numeric>
#include <random>
#include <vector>

namespace openefs::metadata {
namespace {

// The data nodes have the ids 1, 2, ..., and a volume each.
struct RoomyCluster {
  explicit RoomyCluster(const std::vector<uint64_t>& free_bytes) {
    for (NodeId id = 1; id <= free_bytes.size(); ++id) {
      map.add_data_nodes()->set_node_id(id);
      rooms[id].set_writable_bytes(free_bytes[id - 1]);
      rooms[id].set_total_bytes(2 * free_bytes[id - 1]);
      rooms[id].set_volume_id(id);
    }
  }
  void AddGroup(pb::Code code, const std::vector<NodeId>& nodes) {
    pb::PlacementGroup* const group = map.add_placement_groups();
    group->set_id(map.placement_groups_size());
    group->set_code(code);
    group->mutable_node_ids()->Add(nodes.begin(), nodes.end());
  }
  pb::UsableSpace Space() const { return UsableSpaceOf(map, rooms).at(0); }

  pb::ClusterMap map;
  DiskRooms rooms;
};

}  // namespace

TEST_CASE("usable space: two copies fit as far as the smaller disk goes") {
  RoomyCluster cluster({16'000, 6'000});
  cluster.AddGroup(pb::RS_1_2, {1, 2});
  CHECK(cluster.Space().available_bytes() == 6'000);
  CHECK(cluster.Space().total_bytes() == 12'000);
  CHECK(cluster.Space().fills_first() == 2);
  SECTION("one disk is down, and writes go on without it") {
    cluster.map.mutable_data_nodes(1)->set_status(pb::NODE_DOWN);
    CHECK(cluster.Space().available_bytes() == 16'000);
  }
  SECTION("both directories are on one volume") {
    cluster.rooms[2] = cluster.rooms[1];
    CHECK(cluster.Space().available_bytes() == 8'000);
    cluster.map.mutable_data_nodes(1)->set_host("another");
    CHECK(cluster.Space().available_bytes() == 16'000);
  }
  SECTION("unknown is not zero") { CHECK(UsableSpaceOf(cluster.map, {}).empty()); }
}

TEST_CASE("usable space: the cheaper code fills first, and the other takes what is left") {
  RoomyCluster cluster({500, 500, 500, 100, 100, 100});
  cluster.AddGroup(pb::RS_1_2, {1, 2, 3});
  cluster.AddGroup(pb::RS_3_3, {1, 2, 3, 4, 5, 6});
  CHECK(cluster.Space().available_bytes() == 3 * 100 + 400);
}

TEST_CASE("usable space: it is what writers get in, one blob at a time") {
  std::mt19937 random(GENERATE(range(0, 20)));
  std::vector<uint64_t> free_bytes(9);
  for (uint64_t& bytes : free_bytes) bytes = 5'000 + random() % 20'000;
  RoomyCluster cluster(free_bytes);
  std::vector<NodeId> ids(free_bytes.size());
  std::iota(ids.begin(), ids.end(), 1);
  for (int i = 0; i < 16; ++i) {
    std::ranges::shuffle(ids, random);
    cluster.AddGroup(pb::RS_3_3, {ids.begin(), ids.begin() + 6});
  }
  const auto is_full = [&](NodeId id) { return free_bytes[id - 1] == 0; };
  int written = 0;
  for (int before = -1; std::exchange(before, written) != written;) {
    for (const pb::PlacementGroup& group : cluster.map.placement_groups()) {
      if (std::ranges::any_of(group.node_ids(), is_full)) continue;
      for (const NodeId id : group.node_ids()) --free_bytes[id - 1];
      written += 3;
    }
  }
  CHECK(static_cast<double>(cluster.Space().available_bytes()) == Approx(written).epsilon(0.005));
}

}  // namespace openefs::metadata
