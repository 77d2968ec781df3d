#include "host/kubernetes/pod_readiness.h"

#include <catch2/catch.hpp>

#include "host/connection/metadata_members.h"

namespace openefs {
namespace {

// The only pod of a cluster, whose one disk holds data and answers.
control::Observation ServingPod() {
  control::Observation seen;
  seen.state.add_file_systems();
  pb::DataNode& disk = *seen.state.mutable_map()->add_data_nodes();
  disk.set_node_id(1);
  disk.set_address("efs-0:7002");
  disk.set_status(pb::NODE_UP);
  seen.state.mutable_map()->add_placement_groups()->add_node_ids(1);
  seen.data_nodes[1] = {};
  return seen;
}

TEST_CASE("pod readiness: a pod waits for the cluster, its disks and its predecessor's removal") {
  // Only the check of other pods calls the cluster.
  const auto client = FollowMetadataMembers({{1, "127.0.0.1:0"}}, "", nullptr, {});
  control::Observation seen = ServingPod();
  const auto verdict = [&] { return CheckPodIsReady(seen, "efs-0", *client).ToString(); };
  CHECK(verdict() == "OK");
  for (const NodeId id : {1, 4}) {
    auto& peer = *seen.metadata_nodes[4].add_peers();
    peer.set_node_id(id);
    peer.set_address("efs-0:7001");
  }
  CHECK_THAT(verdict(), Catch::Contains("has not replaced its predecessor"));
  seen.metadata_nodes[4].mutable_peers(0)->set_removed(true);
  CHECK(verdict() == "OK");
  seen.data_nodes.clear();
  CHECK_THAT(verdict(), Catch::Contains("data node 1 does not serve"));
  seen.state.clear_file_systems();
  CHECK_THAT(verdict(), Catch::Contains("the new cluster waits"));
}

TEST_CASE("pod readiness: a disk that is down counts for its own pod, while it holds data") {
  pb::ClusterMap map = ServingPod().state.map();
  CHECK_FALSE(HasDiskDown(map, "efs-0"));
  map.mutable_data_nodes(0)->set_status(pb::NODE_DOWN);
  CHECK(HasDiskDown(map, "efs-0"));
  CHECK_FALSE(HasDiskDown(map, "efs-1"));
  map.mutable_placement_groups(0)->set_node_ids(0, 2);
  CHECK_FALSE(HasDiskDown(map, "efs-0"));
}

}  // namespace
}  // namespace openefs
