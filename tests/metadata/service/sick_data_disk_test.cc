// Which data nodes the system group's leader sets DOWN because of their disks.
#include <catch2/catch.hpp>

#include "datastore/codes/code_table.h"
#include "metadata/service/node_monitor.h"

namespace openefs::metadata {
namespace {

// Two in each zone.
struct SixDataNodes {
  SixDataNodes() {
    for (uint32_t i = 0; i < 6; ++i) {
      nodes.emplace_back().set_node_id(i + 1);
      nodes.back().set_az(std::to_string(i / 2));
      groups[0].add_node_ids(i + 1);
    }
    groups[0].set_code(pb::RS_3_3);
  }

  // Returns a character for each node: D if it is down in the end.
  std::string Run(int seconds, const std::vector<int64_t>& latencies_ms) {
    for (int i = 0; i < seconds; ++i, now_ms += 1'000) {
      for (NodeId id = 1; id <= 6; ++id) monitor.Heard(id, now_ms, latencies_ms.at(id - 1));
      for (const pb::SetNodeStatus& change :
           monitor.Judge(nodes, now_ms, [this] { return groups; })) {
        nodes.at(change.node_id() - 1).set_status(change.status());
        ++changes;
      }
    }
    std::string states;
    for (const pb::DataNode& node : nodes) states += node.status() == pb::NODE_DOWN ? 'D' : '.';
    return states;
  }

  NodeMonitor monitor{3'000};
  std::vector<pb::DataNode> nodes;
  std::vector<pb::PlacementGroup> groups = {pb::PlacementGroup()};
  int64_t now_ms = 0;
  int changes = 0;
};

TEST_CASE("sick data disks are down until they have been healthy for a while") {
  const int64_t sick_ms = GENERATE(as<int64_t>(), 1'500, 100'000, kFailedDiskMs);
  SixDataNodes cluster;
  CHECK(cluster.Run(5, {sick_ms, 5, sick_ms, 5, 5, 5}) == "D.D...");
  CHECK(cluster.monitor.SickDisks().size() == 2);
  cluster.monitor.Reset(cluster.now_ms);  // another leader
  for (int relapse = 0; relapse < 3; ++relapse) {
    cluster.Run(1, {sick_ms, 5, sick_ms, 5, 5, 5});
    cluster.Run(8, {5, 5, 5, 5, 5, 5});
  }
  CHECK(cluster.changes == 2);
  CHECK(cluster.Run(3, {5, 5, 5, 5, 5, 5}) == "......");
  CHECK(cluster.monitor.SickDisks().empty());
}

TEST_CASE("slow data disks stay up where going around them gains nothing") {
  SixDataNodes cluster;
  SECTION("a hiccup") { cluster.Run(3, {3'000, 5, 5, 5, 5, 5}); }
  SECTION("slow everywhere") { cluster.Run(60, {2'000, 5'000, 900, 3'000, 1'500, 2'500}); }
  SECTION("peers that measure nothing") { cluster.Run(60, {2'000, 0, 0, 0, 0, 0}); }
  SECTION("hung everywhere") { cluster.Run(60, std::vector<int64_t>(6, 100'000)); }
  SECTION("too many to do without") {
    cluster.Run(60, {2'000, 5, 2'000, 5, 2'000, 5});
    CHECK(cluster.monitor.SickDisks().size() == 3);
  }
  SECTION("a One Zone pool that needs both of its nodes") {
    pb::PlacementGroup& pair = cluster.groups.emplace_back();
    pair.set_code(pb::RS_1_1);
    for (const NodeId id : {1, 2}) pair.add_node_ids(id);
    cluster.Run(60, {2'000, 5, 5, 5, 5, 5});
  }
  SECTION("three copies, of which one is lost") {
    pb::PlacementGroup& copies = cluster.groups.emplace_back();
    copies.set_code(pb::RS_1_2);
    for (const NodeId id : {1, 3, 0}) copies.add_node_ids(id);
    cluster.Run(60, {2'000, 5, 5, 5, 5, 5});
  }
  SECTION("a storage class of slower disks") {
    for (const size_t i : {0, 2}) cluster.nodes[i].set_storage_classes(4);
    cluster.Run(60, {2'000, 5, 2'000, 5, 5, 5});
  }
  CHECK(cluster.changes == 0);
}

TEST_CASE("the metadata knows how many nodes each erasure code can spare") {
  for (const datastore::CodeSpec& spec : datastore::kCodeTable) {
    CHECK(SpareNodesOf(spec.code) == spec.n() - spec.DegradedQuorum());
  }
}

}  // namespace
}  // namespace openefs::metadata
