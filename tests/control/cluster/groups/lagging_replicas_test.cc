// Which replicas would take a recovery far back in time.
#include "control/cluster/groups/lagging_replicas.h"

#include <catch2/catch.hpp>

namespace openefs::control {
namespace {

TEST_CASE("a group is in step only if every voter and standby has its recent entries") {
  GroupViews leaders;
  std::map<NodeId, pb::MetadataNodeStatus> nodes;
  for (const GroupId group : {1, 2}) {
    pb::MetadataNodeStatus::Group view;
    view.set_group(group);
    view.set_leader(1);
    view.set_time_ms(1'000'000);
    for (const NodeId node : {1, 2, 3}) view.add_voters(node);
    for (const NodeId node : {4, 5}) view.add_learners(node);
    view.add_standbys(4);
    for (const NodeId node : {1, 2, 3, 4}) *nodes[node].add_groups() = view;
    leaders.emplace(group, view);
  }
  const NodeId node = GENERATE(3, 4);
  pb::MetadataNodeStatus::Group& replica = *nodes[node].mutable_groups(1);
  replica.set_time_ms(replica.time_ms() - 1'000);
  CHECK(GroupsInStep(leaders, nodes) == std::set<GroupId>{1, 2});

  std::set<GroupId> wanted = {1};
  SECTION("it is a minute behind") { replica.set_time_ms(replica.time_ms() - 60'000); }
  SECTION("it is cut off from the leader") { replica.clear_leader(); }
  SECTION("its node has lost it") { nodes[node].mutable_groups()->RemoveLast(); }
  SECTION("its node is silent") {
    nodes.erase(node);
    wanted.clear();
  }
  CHECK(GroupsInStep(leaders, nodes) == wanted);
}

}  // namespace
}  // namespace openefs::control
