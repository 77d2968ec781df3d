#include "server/nfs4/free_space.h"

#include <catch2/catch.hpp>
#include <memory>

namespace openefs::nfs4 {

TEST_CASE("free space: with a bucket, a file system with a policy has no end, but may wait") {
  pb::ClusterMap map;
  pb::DataNode& node = *map.add_data_nodes();
  node.set_node_id(1);
  map.add_placement_groups()->add_node_ids(1);
  map.mutable_bucket()->set_membership(1);
  pb::FrontEndsResult answer;
  answer.add_usable_space()->set_available_bytes(7);
  bool is_elastic = true;
  bool waits = false;
  SECTION("the disks have room") {}
  SECTION("they are low on space") {
    node.set_low_space(true);
    waits = true;
    SECTION("and files can leave") {}
    SECTION("and nothing is left to move") {
      map.mutable_bucket()->add_full_zones("");
      is_elastic = waits = false;
    }
    SECTION("and the bucket drains") {
      map.mutable_bucket()->set_draining(true);
      is_elastic = waits = false;
    }
    SECTION("and there is no bucket") {
      map.clear_bucket();
      is_elastic = waits = false;
    }
  }
  SECTION("a small disk is still full, though no longer low") {
    node.set_full(true);
    waits = true;
  }
  FreeSpace space;
  space.Update(answer, /*is_shown=*/true);
  space.SetClusterMap(std::make_shared<const pb::ClusterMap>(map));
  CHECK(space.AwaitsBucket("") == waits);
  CHECK_FALSE(space.AwaitsBucket("az-a"));
  CHECK(space.BytesIn("", /*has_lifecycle=*/true).has_value() == !is_elastic);
  CHECK(space.BytesIn("", /*has_lifecycle=*/false) == 7);
}

}  // namespace openefs::nfs4
