#include "control/cluster/groups/group_plan.h"
#include <algorithm>
#include <catch2/catch.hpp>
#include <random>
#include <set>
#include "control/cluster/groups/group_choice.h"

namespace openefs::control {
namespace {

using State = GroupLayout::Node::State;
using View = pb::MetadataNodeStatus::Group;

void Erase(google::protobuf::RepeatedField<uint32_t>* nodes, NodeId node) {
  nodes->erase(std::remove(nodes->begin(), nodes->end(), node), nodes->end());
}

// Carries plans out as leaders do, one step of each group in a round. Node n is in zone n mod 3.
struct World {
  explicit World(NodeId nodes) {
    while (last < nodes) AddNode();
    GroupLayout::Group& first = layout.groups[kFirstNamespaceGroup];
    first.record.set_id(kFirstNamespaceGroup);
    first.record.set_replicas(3);
    for (const NodeId node : {1, 2, 3}) first.record.add_nodes(first.leader = node);
  }

  void AddNode() {
    ++last;
    layout.nodes[last] = {std::to_string(last % 3)};
  }

  // False: it is where it belongs.
  bool Advance(GroupLayout::Group& group) {
    View& view = views[group.record.id()];
    if (view.voters().empty()) *view.mutable_voters() = group.record.nodes();
    view.set_configuration_committed(true);
    if (std::ranges::count(view.voters(), group.leader) == 0) group.leader = view.voters(0);
    group.voters = {view.voters().begin(), view.voters().end()};
    group.successors = group.voters;
    group.record.set_ready(true);
    DismissLeaving(view, &group.record);
    if (IsAsRecorded(group.record, view)) return false;
    if (const auto change = NextMemberChange(layout, group.record, view);
        change && change->has_add()) {
      view.add_learners(change->add().node_id());
      replaced[group.record.id()] = change->add().replaces();
    } else if (change) {
      Erase(view.mutable_learners(), change->remove().node_id());
      Erase(view.mutable_voters(), change->remove().node_id());
    } else if (layout.nodes[view.learners(0)].state == State::kUp) {
      Erase(view.mutable_voters(), replaced[group.record.id()]);
      view.add_voters(view.learners(0));
      view.clear_learners();
      ++moves;
    }
    CheckVoters(group.record, view);
    return true;
  }

  static void CheckVoters(const pb::MetadataGroup& record, const View& view) {
    std::map<NodeId, uint32_t> of_zone;
    for (const NodeId voter : view.voters()) {
      REQUIRE(++of_zone[voter % 3] <= record.replicas() / 3);
      REQUIRE(std::ranges::count(record.nodes(), voter) +
                  std::ranges::count(record.leaving(), voter) ==
              1);
    }
  }

  bool Round() {
    bool changed = false;
    for (auto& [id, group] : layout.groups) changed |= IsPlacedGroup(id) && Advance(group);
    const auto records = PlanGroups(layout);
    for (const pb::MetadataGroup& record : records) layout.groups[record.id()].record = record;
    const auto leaders = PlanLeaders(layout);
    for (const auto& [id, leader] : leaders) layout.groups[id].leader = leader;
    return changed || !records.empty() || !leaders.empty();
  }

  void Settle() {
    for (int rounds = 0; Round(); ++rounds) REQUIRE(rounds < 2'000);
  }

  int ReplicasOn(NodeId node) const {
    int count = 0;
    for (const auto& [id, view] : views)
      count += static_cast<int>(std::ranges::count(view.voters(), node));
    return count;
  }

  GroupLayout layout;
  NodeId last = 0;
  std::map<GroupId, View> views;
  std::map<GroupId, NodeId> replaced;
  int moves = 0;
};

}  // namespace

TEST_CASE("three nodes get a second group only when the first has no room") {
  World world(3);
  world.layout.groups[1].file_systems = 80;
  CHECK_FALSE(world.Round());
  SECTION("by number") { world.layout.groups[1].file_systems = 81; }
  SECTION("by load") { world.layout.groups[1].record.set_crowded(true); }
  world.Settle();
  CHECK(world.layout.groups.size() == 2);
}

TEST_CASE("new nodes get their share of replicas and leaders by few moves") {
  World world(30);
  world.Settle();
  world.layout.groups[2].file_systems = 30'000;
  world.Settle();
  REQUIRE(world.layout.groups.size() > 300);
  while (world.last < 60) world.AddNode();
  world.moves = 0;
  world.Settle();
  std::map<NodeId, int> led;
  for (const auto& [id, group] : world.layout.groups) ++led[group.leader];
  for (NodeId node = 1; node <= 60; ++node) {
    CHECK(std::abs(world.ReplicasOn(node) - 15) <= 2);
    CHECK(led[node] <= 7);
  }
  CHECK(world.moves < 500);  // half of all replicas are 456
}

// docs/internals/sharding.md builds on it.
TEST_CASE("every node leads one group and follows two, while a cluster grows to 300") {
  std::mt19937 random(1);
  World world(3);
  for (const NodeId nodes : {6, 12, 30, 60, 120, 300}) {
    while (world.last < nodes) world.AddNode();
    world.Settle();
    // Without shards the one group of six replicas stays idle.
    for (auto& [id, group] : world.layout.groups) {
      if (group.record.replicas() == 6) group.weight = 0.01;
      if (IsPlacedGroup(id)) group.leader = group.record.nodes(static_cast<int>(random() % 3));
    }
    world.Settle();
    std::map<NodeId, int> led, held;
    for (const auto& [id, group] : world.layout.groups) {
      if (group.record.replicas() == 6) continue;
      ++led[group.leader];
      for (const NodeId node : group.record.nodes()) ++held[node];
    }
    for (NodeId node = 1; node <= nodes; ++node) {
      CAPTURE(nodes, node);
      REQUIRE(led[node] == 1);
      REQUIRE(held[node] == 3);
    }
  }
}

TEST_CASE("groups of six replicas grow with the nodes if shards would use them") {
  World world(12);
  world.Settle();
  const auto has_six = [](const auto& group) { return group.second.record.replicas() == 6; };
  REQUIRE(std::ranges::count_if(world.layout.groups, has_six) == 1);
  std::ranges::find_if(world.layout.groups, has_six)->second.has_shards = true;
  world.Settle();
  CHECK(std::ranges::count_if(world.layout.groups, has_six) == 12);
}

TEST_CASE("a replica takes over only when it has the log and has applied it") {
  View leader;
  leader.set_leader(1);
  leader.set_last_index(5'000);
  View replica = leader;
  replica.set_commit_index(4'990);
  replica.set_applied_index(4'985);
  CHECK(MayTakeOver(leader, replica));
  SECTION("it has just started") { replica.set_applied_index(4'900); }
  SECTION("it lags") { leader.set_last_index(6'000); }
  SECTION("it does not hear the leader") { replica.set_leader(0); }
  CHECK_FALSE(MayTakeOver(leader, replica));
}

TEST_CASE("a node is catching up if any of its replicas is") {
  pb::MetadataNodeStatus node;
  for (int i = 0; i < 2; ++i) {
    node.add_groups()->set_commit_index(5'000);
    node.mutable_groups(i)->set_applied_index(4'900);
  }
  CHECK_FALSE(IsCatchingUp(node));
  node.mutable_groups(1)->set_applied_index(1'000);
  CHECK(IsCatchingUp(node));
}

TEST_CASE("a chain of leaderships is begun only if every link can take over") {
  GroupLayout layout = World(6).layout;
  const auto add = [&](GroupId id, NodeId leader, const std::set<NodeId>& nodes) {
    GroupLayout::Group& group = layout.groups[id];
    group.record.set_id(id);
    group.record.mutable_nodes()->Add(nodes.begin(), nodes.end());
    group.leader = leader;
    group.successors = nodes;
  };
  add(2, 1, {1, 2, 3});
  add(3, 1, {1, 2, 3});
  add(4, 2, {4, 2, 3});
  CHECK(PlanLeaders(layout) == std::map<GroupId, NodeId>{{2, 2}, {4, 4}});
  layout.groups[4].successors.erase(4);
  CHECK(PlanLeaders(layout).empty());
}

TEST_CASE("a heavy group gets its nodes to itself") {
  World world(9);
  world.Settle();
  world.layout.groups[2].weight = 50;
  world.Settle();
  for (const NodeId node : world.views[2].voters()) CHECK(world.ReplicasOn(node) == 1);
}

TEST_CASE("a group keeps a silent node, and shrinks only for one that is taken out") {
  World world(4);
  world.Settle();
  const int before = world.ReplicasOn(2);
  world.layout.nodes[2].state = State::kLost;
  CHECK_FALSE(world.Round());
  world.layout.nodes[2].state = State::kDrains;
  world.Settle();
  CHECK(world.ReplicasOn(2) == 0);
  world.AddNode();
  world.Settle();
  CHECK(world.ReplicasOn(5) == before);
}

TEST_CASE("a move ends although a node that it needs does not come") {
  World world(9);
  world.Settle();
  const pb::MetadataGroup& record = world.layout.groups[2].record;
  world.layout.nodes[record.nodes(0)].state = State::kDrains;
  world.Round();
  SECTION("its target is full") {
    world.layout.nodes[record.nodes(2)].state = State::kTakesNothing;
  }
  SECTION("another replica was being rebuilt, and is lost") {
    Erase(world.views[2].mutable_voters(), record.nodes(0));
    world.views[2].add_learners(record.nodes(0));
    world.layout.nodes[record.nodes(0)].state = State::kLost;
  }
  for (int round = 0; round < 20; ++round) world.Round();
  CHECK(IsAsRecorded(record, world.views[2]));
}

TEST_CASE("groups stay spread over zones while nodes come, drain and are lost at any step") {
  std::mt19937 random(GENERATE(range(0, 200)));
  World world(6);
  for (int round = 0; round < 150; ++round) {
    if (random() % 25 == 0) world.AddNode();
    if (random() % 4 == 0)
      world.layout.nodes[random() % world.last + 1].state =
          random() % 2 == 0 ? State::kUp : static_cast<State>(random() % 4);
    world.layout.groups[random() % world.layout.groups.size() + 1].weight = 1 + random() % 5;
    world.Round();
  }
  for (int i = 0; i < 6; ++i) world.AddNode();
  for (auto& [id, node] : world.layout.nodes) {
    if (node.state == State::kTakesNothing) node.state = State::kUp;
  }
  world.Settle();
  for (const auto& [id, node] : world.layout.nodes) {
    if (node.state >= State::kLost) CHECK(world.ReplicasOn(id) == 0);
  }
  for (const auto& [id, view] : world.views) {
    CHECK(std::cmp_equal(view.voters_size(), world.layout.groups[id].record.replicas()));
  }
}

TEST_CASE("a new file system goes to a group that is ready and has room") {
  pb::ClusterState state;
  for (GroupId id = 2; id <= 5; ++id) {
    pb::MetadataGroup* group = state.add_metadata_groups();
    group->set_id(id);
    group->set_replicas(3);
    group->mutable_nodes()->Resize(3, 0);
    group->set_ready(id != 2);
    group->set_crowded(id == 3);
  }
  GroupChoice choice(state);
  for (const GroupId expected : {1, 4, 5, 4, 5}) CHECK(choice.Take(3).value() == expected);
  CHECK_FALSE(choice.Take(6).ok());
}

}  // namespace openefs::control
