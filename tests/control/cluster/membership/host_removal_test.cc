// Finding a host's nodes, and deciding whether the cluster can lose them.
#include <catch2/catch.hpp>

#include "control/cluster/enrolment/revocation.h"
#include "control/cluster/membership/host_inventory.h"
#include "control/cluster/membership/loss_check.h"
#include "proto/enrolment_keys.h"
#include "tests/control/support/groups.h"

namespace openefs::control {
namespace {

// Nodes 1 and 2 are on "alpha", 3 on "beta", 4 on "gamma". Nodes 1, 3 and 4 have a copy each.
pb::ClusterMap MapOfNamedHosts() {
  pb::ClusterMap map;
  for (const std::string host : {"alpha", "alpha", "beta", "gamma"}) {
    pb::DataNode* node = map.add_data_nodes();
    node->set_node_id(map.data_nodes_size());
    node->set_host(host);
    node->set_address(host + ".example:7002");
  }
  pb::PlacementGroup* group = map.add_placement_groups();
  group->set_code(pb::RS_1_2);
  for (const NodeId node : {1, 3, 4}) group->add_node_ids(node);
  return map;
}

}  // namespace

TEST_CASE("a host is found by name or address, also after its nodes were removed", "[hosts]") {
  Groups groups;
  metadata::RecordStore records(&groups);
  const auto add_front_end = [&](NodeId id, const std::string& host) {
    pb::NodeLocation location;
    location.set_host(host);
    location.set_machine("debian");
    REQUIRE(RegisterNodeLocation(records, {Role::kFrontend, id}, location).ok());
  };
  pb::ClusterMap map = MapOfNamedHosts();
  const auto select = [&](const std::string& name) {
    const MetadataNodes none(std::map<NodeId, std::string>{});
    const auto host =
        SelectHost(MakeInventory(none, map, ReadNodeLocations(records).value()), name);
    return host.ok() ? calls::FormatNodeNames(NamesOf(*host)) : host.status().ToString();
  };
  add_front_end(7, "alpha.example");
  add_front_end(7, "beta");
  add_front_end(8, "192.0.2.8");
  for (int removed = 0; removed <= 2; ++removed) {
    CHECK(select("alpha") == "datanode/1 datanode/2 frontend/7");
    CHECK(select("alpha.example") == select("alpha"));
    map.mutable_data_nodes(removed)->set_status(pb::NODE_GONE);
  }
  CHECK(select("debian") == "frontend/8");
  add_front_end(9, "192.0.2.9");
  CHECK_THAT(select("debian"), Catch::Contains("ambiguous"));
  CHECK_THAT(select(""), Catch::Contains("NOT_FOUND"));
}

TEST_CASE("a front-end stays with its host when two hosts exchange addresses", "[hosts]") {
  pb::ClusterMap map;
  NodeLocations registered;
  for (const NodeId id : {1, 2}) {
    pb::DataNode* node = map.add_data_nodes();
    node->set_node_id(id);
    node->set_address("192.0.2." + std::to_string(3 - id) + ":7002");
    for (const Role role : {Role::kDataNode, Role::kFrontend}) {
      pb::NodeLocation& first = registered[{role, id}];
      first.set_host("192.0.2." + std::to_string(id));
      first.set_address(first.host() + (role == Role::kDataNode ? ":7002" : ":2049"));
    }
  }
  const MetadataNodes none(std::map<NodeId, std::string>{});
  const Inventory host = SelectHost(MakeInventory(none, map, registered), "192.0.2.2").value();
  CHECK(calls::FormatNodeNames(NamesOf(host)) == "datanode/1 frontend/1");
  CHECK(host.at({Role::kFrontend, 1}).address == "192.0.2.2:2049");
}

TEST_CASE("nodes with the last readable copy are indispensable", "[hosts]") {
  pb::ClusterMap map = MapOfNamedHosts();
  const calls::NodeNames lost = {{Role::kDataNode, 1}, {Role::kDataNode, 3}, {Role::kMetadata, 4}};
  CHECK(CheckReadableWithout(map, lost, false).ok());
  map.mutable_data_nodes(3)->set_status(pb::NODE_DOWN);
  CHECK_FALSE(CheckReadableWithout(map, lost, false).ok());
  CHECK_FALSE(CheckReadableWithout(map, lost, true).ok());
  map.mutable_placement_groups(0)->set_zone("az-a");
  CHECK_FALSE(CheckReadableWithout(map, lost, false).ok());
  CHECK(CheckReadableWithout(map, lost, true).ok());
}

TEST_CASE("a metadata node is indispensable while a quorum needs it", "[hosts]") {
  std::map<NodeId, pb::MetadataNodeStatus> answers;
  for (const GroupId id : {kSystemGroup, kFirstNamespaceGroup}) {
    auto* replica = answers[1].add_groups();
    replica->set_group(id);
    for (const NodeId voter : {1, 2, 3}) replica->add_voters(voter);
  }
  answers[2] = answers[1];
  pb::ClusterState state;
  const auto may_lose = [&](NodeId node) {
    return CheckQuorumsWithout(answers, state, {{Role::kMetadata, node}}).ok();
  };
  CHECK(may_lose(3));
  CHECK_FALSE(may_lose(2));
  SECTION("a survivor is being rebuilt") { answers[2].mutable_groups(1)->set_rebuild("damaged"); }
  SECTION("no replica of another group answers") {
    pb::MetadataGroup* silent = state.add_metadata_groups();
    silent->set_id(2);
    silent->set_ready(true);
    for (const NodeId node : {3, 4, 5}) silent->add_nodes(node);
  }
  CHECK_FALSE(may_lose(3));
}

TEST_CASE("revocations accumulate, and a damaged list is not an empty one", "[hosts]") {
  Groups groups;
  metadata::RecordStore records(&groups);
  REQUIRE(RevokeNodes(records, {{Role::kControl, 2}}).ok());
  REQUIRE(RevokeNodes(records, {{Role::kDataNode, 5}}).ok());
  CHECK(calls::FormatNodeNames(ReadRevokedNodes(records).value()) == "datanode/5 control/2");
  REQUIRE(
      records.Change(metadata::RecordChange().Put(enrolment_keys::RevokedNodes(), "data")).ok());
  CHECK(absl::IsDataLoss(RevokeNodes(records, {{Role::kControl, 3}})));
  CHECK(absl::IsDataLoss(ReadRevokedNodes(records).status()));
}

}  // namespace openefs::control
