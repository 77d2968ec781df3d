// The nodes' hints, both affinities and both planners together, in virtual time.
#include "control/cluster/groups/file_system_affinity.h"

#include <algorithm>
#include <array>
#include <catch2/catch.hpp>
#include <map>
#include <string>
#include <utility>

#include "control/cluster/groups/leader_affinity.h"
#include "metadata/service/leader_hints.h"

namespace openefs::control {
namespace {

// Node n is in zone "n". All file systems begin in group 1, which node 1 leads.
class ZonalFileSystems {
 public:
  using Rates = std::array<int, 3>;  // requests a second from each zone
  static constexpr int kRoundS = 2;
  static constexpr int kAfterS = 60;

  ZonalFileSystems() {
    for (const NodeId id : {1, 2, 3}) {
      layout.nodes[id] = {std::to_string(id)};
      hints_.try_emplace(id, &clock_);
    }
    pb::MetadataGroup first;
    first.set_id(kFirstNamespaceGroup);
    first.set_replicas(3);
    for (const NodeId id : {1, 2, 3}) first.add_nodes(id);
    Form(first);
  }

  void Run(int seconds) {
    for (; seconds > 0; seconds -= kRoundS) {
      for (const auto& [fs_id, of_zones] : rates) Send(fs_id, of_zones);
      clock_.AdvanceMs(int64_t{kRoundS} * 1'000);
      Plan();
    }
  }

  NodeId LeaderOf(FileSystemId fs_id) { return layout.groups.at(Record(fs_id).groups(0)).leader; }

  void PutInNewGroup(FileSystemId fs_id) {
    pb::MetadataGroup record = layout.groups.rbegin()->second.record;
    record.set_id(record.id() + 1);
    Form(record);
    Record(fs_id).set_groups(0, record.id());
  }

  GroupLayout layout;
  std::map<FileSystemId, Rates> rates;
  int migrations = 0;

 private:
  void Form(pb::MetadataGroup record) {
    record.set_ready(IsPlacedGroup(record.id()));
    GroupLayout::Group& group = layout.groups[record.id()] = {record};
    group.leader = 1;
    group.successors = group.voters = {1, 2, 3};
  }

  pb::FileSystem& Record(FileSystemId fs_id) {
    for (pb::FileSystem& fs : *state_.mutable_file_systems()) {
      if (fs.fs_id() == fs_id) return fs;
    }
    pb::FileSystem& added = *state_.add_file_systems();
    added.set_fs_id(fs_id);
    added.add_groups(kFirstNamespaceGroup);
    return added;
  }

  void Send(FileSystemId fs_id, const Rates& of_zones) {
    pb::SegmentRequest request;
    request.set_fs_id(fs_id);
    request.set_group(Record(fs_id).groups(0));
    request.mutable_credentials();
    metadata::LeaderHints& leader = hints_.at(LeaderOf(fs_id));
    for (size_t zone = 0; zone < of_zones.size(); ++zone) {
      const tls::Identity identity{.az = std::to_string(zone + 1), .role = Role::kFrontend};
      for (int i = 0; i < of_zones.at(zone) * kRoundS; ++i) leader.CountRequest(identity, request);
    }
  }

  pb::MetadataNodeStatus StatusOf(NodeId node) const {
    pb::MetadataNodeStatus status;
    status.set_node_id(node);
    for (const NodeId other : {1, 2, 3}) {
      auto* peer = status.add_peers();
      peer->set_node_id(other);
      peer->set_connected(true);
    }
    for (const auto& [id, group] : layout.groups) {
      auto* view = status.add_groups();
      view->set_group(id);
      view->set_leader(group.leader);
      view->set_is_leader(group.leader == node);
    }
    hints_.at(node).Report(&status);
    return status;
  }

  void Plan() {
    const int64_t now_ms = clock_.MonotonicMs();
    LeaderAffinity::Statuses statuses;
    std::map<GroupId, pb::MetadataNodeStatus::Group> views;
    for (const NodeId node : {1, 2, 3}) {
      for (const auto& view : (statuses[node] = StatusOf(node)).groups()) {
        if (view.is_leader()) views[view.group()] = view;
      }
    }
    GroupLayout observed = layout;
    for (const pb::FileSystem& fs : state_.file_systems())
      ++observed.groups.at(fs.groups(0)).file_systems;
    leaders_.Observe(statuses, now_ms, &observed);
    for (const auto& [id, to] : PlanLeaders(observed)) {
      leaders_.NoteTransfer(observed.groups.at(id), to, now_ms);
      layout.groups.at(id).leader = to;
    }
    file_systems_.Observe(views, observed, now_ms);
    const auto cluster_ms = static_cast<uint64_t>(clock_.WallMs());
    const auto move = file_systems_.Choose(observed, state_, int64_t{kAfterS} * 1'000, cluster_ms);
    observed.wanted_replicas = move.has_value() && move->to == 0 ? move->replicas : 0;
    for (const pb::MetadataGroup& record : PlanGroups(observed)) Form(record);
    if (!move.has_value() || move->to == 0) return;
    Record(move->fs_id).set_groups(0, move->to);
    Record(move->fs_id).set_last_migration_ms(cluster_ms);
    ++migrations;
  }

  ManualClock clock_;
  pb::ClusterState state_;
  std::map<NodeId, metadata::LeaderHints> hints_;
  LeaderAffinity leaders_;
  FileSystemAffinity file_systems_;
};

}  // namespace

TEST_CASE("file systems that are written from a zone each get a leader there, and stay") {
  ZonalFileSystems zones;
  const int heaviest = GENERATE(20, 200);
  zones.rates = {{1, {20, 0, 0}}, {2, {0, heaviest, 0}}, {3, {0, 0, 20}}};
  zones.Run(ZonalFileSystems::kAfterS - 10);
  CHECK(zones.layout.groups.size() == 1);
  zones.Run(180);
  CHECK(std::array{zones.LeaderOf(1), zones.LeaderOf(2), zones.LeaderOf(3)} ==
        std::array<NodeId, 3>{1, 2, 3});
  zones.Run(600);
  CHECK(zones.migrations == 2);
  CHECK(zones.layout.groups.size() == 3);
}

TEST_CASE("a zone gets a new group while all others are busy for other zones, up to a limit") {
  ZonalFileSystems zones;
  const FileSystemId busy_groups = GENERATE(3, 11, 12);
  zones.rates = {{1, {60, 0, 0}}, {100, {0, 0, 20}}};
  for (FileSystemId fs_id = 2; fs_id <= busy_groups; ++fs_id) {
    zones.PutInNewGroup(fs_id);
    zones.rates[fs_id] = {0, 20, 0};
  }
  zones.Run(400);
  CHECK(zones.LeaderOf(100) == (busy_groups < 12 ? 3 : 1));
  CHECK(zones.layout.groups.size() == std::min<size_t>(busy_groups + 1, 12));
}

TEST_CASE("a file system does not migrate where that gains nothing, or is not safe") {
  ZonalFileSystems zones;
  zones.rates = {{1, {30, 0, 0}}, {2, {0, 20, 0}}};
  SECTION("its group's leader can follow it") { zones.rates.erase(1); }
  SECTION("it is written from all zones") { zones.rates[2] = {10, 15, 10}; }
  SECTION("it is hardly used") { zones.rates[2] = {0, 5, 0}; }
  SECTION("a node is down") {
    zones.layout.nodes.at(3).state = GroupLayout::Node::State::kTakesNothing;
  }
  SECTION("a disk is low on space") { zones.layout.nodes.at(3).low_space = true; }
  SECTION("a disk has no room for a second copy") {
    zones.layout.groups.at(1).store_bytes = 1'000;
    zones.layout.nodes.at(3).free_bytes = 1'999;
  }
  zones.Run(300);
  CHECK(zones.migrations == 0);
  CHECK(zones.layout.groups.size() <= 2);
}

TEST_CASE("a file system whose clients change their zone migrates once in six hours") {
  ZonalFileSystems zones;
  zones.rates = {{1, {60, 0, 0}}, {2, {0, 15, 0}}};
  zones.Run(150);
  REQUIRE(zones.LeaderOf(2) == 2);
  zones.rates[3] = {0, 60, 0};
  zones.rates[1] = {200, 0, 0};
  zones.Run(150);
  REQUIRE(zones.migrations == 2);
  zones.rates[2] = {15, 0, 0};
  zones.Run(300);
  CHECK(zones.migrations == 2);
  const auto rates = std::exchange(zones.rates, {});
  zones.Run(FileSystemAffinity::kRestMs / 1'000);
  zones.rates = rates;
  zones.Run(150);
  CHECK(zones.migrations == 3);
  CHECK(zones.LeaderOf(2) == 1);
}

}  // namespace openefs::control
