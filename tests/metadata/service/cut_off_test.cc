// Which nodes count as cut off, and what follows from it.
#include <catch2/catch.hpp>

#include "metadata/service/link_monitor.h"
#include "metadata/service/node_monitor.h"

namespace openefs::metadata {
namespace {

using Unreached = std::map<NodeId, std::vector<calls::Target>>;  // by reporter

constexpr calls::Target DiskTarget(NodeId id) { return {Role::kDataNode, id}; }
constexpr calls::Target ReplicaTarget(NodeId id) { return {Role::kMetadata, id}; }

struct ReportingNodes {
  // Metadata node i + 1 is in zone letters[i].
  explicit ReportingNodes(const std::string& letters) {
    for (NodeId id = 1; id <= letters.size(); ++id) zones[id] = letters.substr(id - 1, 1);
  }

  // The nodes that `unreached` names report once a second.
  std::set<calls::Target> Run(int seconds, const Unreached& unreached) {
    for (int i = 0; i < seconds; ++i) {
      now_ms += 1'000;
      for (const auto& [reporter, targets] : unreached) {
        LinkFaults faults;
        for (const calls::Target& each : targets) faults[each] = calls::LinkFault::kNoConnection;
        reports.Note(reporter, faults, now_ms);
      }
    }
    cut_off = reports.Judge(zones, now_ms);
    std::set<calls::Target> nodes;
    for (const auto& [node, why] : cut_off) nodes.insert(node);
    return nodes;
  }

  std::map<NodeId, std::string> zones;
  LinkReports reports;
  CutOffNodes cut_off;
  int64_t now_ms = 0;
};

TEST_CASE("a zone with a bad uplink is cut off, and its own reports take out nobody") {
  ReportingNodes nodes("abc");
  const std::vector of_c = {ReplicaTarget(3), DiskTarget(5)};
  const std::vector of_others = {ReplicaTarget(1), ReplicaTarget(2), DiskTarget(1), DiskTarget(3)};
  const Unreached unreached = {{1, of_c}, {2, of_c}, {3, of_others}};
  CHECK(nodes.Run(1, unreached) == std::set{DiskTarget(5)});  // node 3 may have just started
  CHECK(nodes.Run(3, unreached) == std::set{ReplicaTarget(3), DiskTarget(5)});
  CHECK(nodes.cut_off.at(DiskTarget(5)).zones == std::set<std::string>{"a", "b"});

  replication::GroupStatus group;
  group.leader = 3;
  group.configuration.voters = {1, 2, 3};
  group.followers = {{.node = 1, .match_index = 8}, {.node = 2, .match_index = 9}};
  CHECK(FindReachableSuccessor(group, nodes.cut_off) == 2);
  group.configuration.voters = {1, 3};
  CHECK(FindReachableSuccessor(group, nodes.cut_off) == 1);
  group.leader = 2;
  CHECK(FindReachableSuccessor(group, nodes.cut_off) == 0);

  CHECK(nodes.Run(4, {{1, of_c}, {3, of_others}}).empty());  // node 2 is silent
}

TEST_CASE("the word of one failure domain cuts off no node") {
  const std::vector disk = {DiskTarget(5)};
  CHECK(ReportingNodes("abc").Run(9, {{1, disk}, {2, {}}, {3, {}}}).empty());
  CHECK(ReportingNodes("abc").Run(9, {{1, disk}, {7, disk}}).empty());  // 7 is no member
  CHECK(ReportingNodes("aabb").Run(9, {{1, disk}, {2, disk}, {3, {}}, {4, {}}}).empty());
  CHECK(ReportingNodes("aabb").Run(9, {{1, disk}, {2, {}}, {3, disk}, {4, {}}}).empty());
  CHECK(ReportingNodes("aaa").Run(9, {{1, disk}, {2, {}}, {3, {}}}).empty());
  CHECK(ReportingNodes("aaa").Run(9, {{1, disk}, {2, disk}, {3, {}}}).size() == 1);
}

// Two data nodes in each zone, with RS 3+3. Nodes 5 and 6 are cut off.
struct CutOffZone {
  CutOffZone() {
    groups.emplace_back().set_code(pb::RS_3_3);
    for (NodeId id = 1; id <= 6; ++id) {
      nodes.emplace_back().set_node_id(id);
      groups[0].add_node_ids(id);
    }
    monitor.NoteCutOff({5, 6});
  }

  // A character for each node: D if it is down, Z if it is still up in its own zone.
  std::string Run(const std::set<NodeId>& dead = {}) {
    for (int second = 0; second < 5; ++second, now_ms += 1'000) {
      for (NodeId id = 1; id <= 6; ++id) {
        if (!dead.contains(id)) monitor.Heard(id, now_ms);
      }
      const auto read_groups = [this] { return groups; };
      for (const auto& change : monitor.Judge(nodes, now_ms, read_groups, spares_own_zone)) {
        nodes.at(change.node_id() - 1).set_status(change.status());
        nodes.at(change.node_id() - 1).set_up_in_own_zone(change.up_in_own_zone());
        ++changes;
      }
    }
    std::string states;
    for (const pb::DataNode& node : nodes) {
      const char down = node.up_in_own_zone() ? 'Z' : 'D';
      states += node.status() == pb::NODE_DOWN ? down : '.';
    }
    return states;
  }

  NodeMonitor monitor{3'000};
  std::vector<pb::DataNode> nodes;
  std::vector<pb::PlacementGroup> groups;
  bool spares_own_zone = true;
  int64_t now_ms = 0;
  int changes = 0;
};

TEST_CASE("data nodes that are cut off are down despite their heartbeats") {
  CutOffZone cluster;
  CHECK(cluster.Run() == "....DD");
  cluster.monitor.Reset(cluster.now_ms);  // another term
  CHECK(cluster.Run() == "....DD");
  CHECK(cluster.changes == 2);
  CHECK(cluster.Run({6}) == "....DD");
  CHECK(cluster.monitor.CutOffNodes() == std::set<NodeId>{5});
  cluster.monitor.NoteCutOff({});
  CHECK(cluster.Run() == "......");
}

TEST_CASE("reports from a data node's outage do not take it down after its restart") {
  CutOffZone cluster;
  cluster.Run();
  CHECK(cluster.Run({6}) == "....DD");
  const bool has_registered = GENERATE(false, true);
  if (has_registered) cluster.nodes.back().set_status(pb::NODE_UP);
  cluster.monitor.Heard(6, cluster.now_ms);
  CHECK(cluster.monitor.Judge(cluster.nodes, cluster.now_ms).empty());
  CHECK(cluster.monitor.CutOffNodes().contains(6) == !has_registered);
  cluster.Run();
  CHECK(cluster.Run() == "....DD");
}

TEST_CASE("data nodes that are cut off stay up while a placement group needs them") {
  CutOffZone cluster;
  SECTION("another node dies") {
    CHECK(cluster.Run() == "....DD");
    CHECK(cluster.Run({1}) == "D.....");
    CHECK(cluster.monitor.CutOffNodes() == std::set<NodeId>{5, 6});
  }
  SECTION("a slot is vacant") {
    cluster.groups[0].set_node_ids(0, 0);
    CHECK(cluster.Run() == "......");
  }
  SECTION("a One Zone group") {
    pb::PlacementGroup& pair = cluster.groups.emplace_back();
    pair.set_code(pb::RS_1_1);
    pair.set_zone("c");
    pair.add_node_ids(5);
    pair.add_node_ids(6);
    CHECK(cluster.Run() == "....ZZ");
    CHECK(cluster.Run({6}) == "....ZD");
    cluster.spares_own_zone = false;  // an older feature version
    CHECK(cluster.Run() == "......");
  }
}

}  // namespace
}  // namespace openefs::metadata
