#include "control/health/status/replica_lag.h"

#include <catch2/catch.hpp>

namespace openefs::control {

TEST_CASE("a follower with entries in flight keeps up, unlike one that is stuck or far behind") {
  pb::MetadataNodeStatus::Group leader;
  leader.set_group(7);
  leader.set_leader(1);
  leader.set_term(4);
  std::map<NodeId, pb::MetadataNodeStatus> nodes;
  pb::MetadataNodeStatus::Group& slowest = *nodes[3].add_groups();
  slowest = leader;
  leader.set_commit_index(100);
  auto& match = *leader.mutable_match_index();
  match[2] = 100;
  match[3] = 98;
  REQUIRE(FollowersKeepUp(leader, nodes));

  SECTION("far behind") { leader.set_commit_index(match[2] = 1'000); }
  SECTION("has acknowledged nothing") { match[3] = 0; }
  SECTION("needs a snapshot") { leader.add_need_snapshot(3); }
  SECTION("hears no leader") { slowest.set_leader(0); }
  SECTION("is in an earlier term") { slowest.set_term(3); }
  SECTION("is being rebuilt") { slowest.set_rebuild("its store is damaged"); }
  SECTION("has no replica of this group") { slowest.set_group(8); }
  SECTION("is silent") { nodes.clear(); }
  CHECK_FALSE(FollowersKeepUp(leader, nodes));
}

}  // namespace openefs::control
