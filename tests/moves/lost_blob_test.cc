// One blob has lost too many fragments; its placement group lives on.
#include <algorithm>
#include <catch2/catch.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "control/cluster/membership/data_node_admin.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/repair/deletion_guard.h"
#include "control/cluster/repair/loss_scan.h"
#include "tests/moves/control_process.h"
#include "tests/moves/world.h"

namespace openefs::moves {
namespace {

constexpr GroupId kFiles = 1;
constexpr uint32_t kGroup = 1;  // the placement group
constexpr uint32_t kLength = 100'000;
constexpr uint64_t kSixNodes = 2;  // a seed whose world has two nodes in each zone

absl::Status RunToEnd(control::LossScan& scan, control::JobContext& context) {
  absl::StatusOr<bool> done = false;
  while (done.ok() && !*done) done = scan.Step(context);
  return done.status();
}

class Scenario {
 public:
  Scenario() : world_({.seed = kSixNodes}), control_(&world_) {
    world_.Calm();
    REQUIRE(Group().code() == pb::RS_3_3);
  }

  const pb::PlacementGroup& Group() {
    return *control::FindPlacementGroup(world_.NewestState()->map(), kGroup);
  }
  NodeId Holder(int place) { return Group().node_ids(place); }
  DataNodeState& node(NodeId id) { return *world_.node(id); }

  // Part `slot` of the file, all fragments on their nodes.
  BlobId Write(uint32_t slot) {
    const BlobId id = Store(slot);
    REQUIRE(Commit(slot, id, Group().membership()) == pb::FS_OK);
    return id;
  }
  BlobId Store(uint32_t slot) {
    const auto now_ms = static_cast<uint64_t>(world_.clock().WallMs());
    const BlobId id = BlobId::Make(kGroup, now_ms, slot + 1);
    for (int i = 0; i < 6; ++i) node(Holder(i)).fragments.insert({id, static_cast<uint32_t>(i)});
    return id;
  }
  pb::FsError Commit(uint32_t slot, const BlobId& id, uint64_t membership) {
    pb::SegmentRequest request;
    *request.add_operations() = metadata::testing::PutRoot();
    *request.add_operations() = metadata::testing::Lookup("f");
    pb::WriteCommit* commit = request.add_operations()->mutable_write_commit();
    commit->set_offset(uint64_t{slot} * kLength);
    commit->set_length(kLength);
    commit->mutable_blob()->mutable_id()->set_high(id.high);
    commit->mutable_blob()->mutable_id()->set_low(id.low);
    commit->mutable_blob()->set_length(kLength);
    commit->mutable_blob()->set_membership(membership);
    const pb::SegmentResponse response = world_.group(kFiles).Apply(request);
    return response.results().rbegin()->error();
  }

  // Returns a node that is down and has lost its slots, but has one of the blob's last three
  // fragments.
  NodeId GiveUpLastHolder(const BlobId& blob) {
    for (const uint32_t place : {0, 1, 2}) node(Holder(place)).fragments.erase({blob, place});
    const NodeId dead = Holder(3);
    world_.AddNode(node(dead).az);
    SetUp(dead, false);
    RunForMinutes(5);
    REQUIRE(control::PlacesOn(world_.NewestState()->map(), dead) == 0);
    return dead;
  }

  absl::StatusCode Finish(control::LossScan& scan) {
    absl::Status status;
    control_.Act([&](control::JobContext& context) { status = RunToEnd(scan, context); });
    return status.code();
  }

  // As `cluster replace-disk --accept-lost-blobs`.
  absl::Status Admit(NodeId id, uint64_t accepted) {
    control::LossScan scan(
        {.nodes = {id}, .keeps_offered_stores = true, .accepted_blobs = accepted});
    absl::Status status;
    control_.Act([&](control::JobContext& context) {
      status = control::AdmitDiskDespiteLoss(context.metadata,
                                             *control::FindDataNode(context.cluster->map(), id),
                                             [&] { return RunToEnd(scan, context); });
    });
    return status;
  }

  void SetUp(NodeId id, bool up) {
    node(id).up = up;
    world_.SayStatuses();
  }

  // Restarts the node on another disk, and returns the one that it had.
  DataNodeState Mount(const DataNodeState& disk) {
    SetUp(disk.id, false);
    DataNodeState before = std::exchange(node(disk.id), disk);
    SetUp(disk.id, true);
    return before;
  }
  DataNodeState Unmount(NodeId id) {
    return Mount(
        {id, node(id).az, std::string(16, static_cast<char>('a' + id)), true, false, {}, {}});
  }
  bool IsUp(NodeId id) { return control::IsUp(world_.NewestState()->map(), id); }

  void RunOnce() { control_.RunAll(); }
  // All jobs, again and again, for as long as it may take them to notice and to be done.
  void RunForMinutes(int minutes = 10) {
    for (int second = 0; second < 60 * minutes; ++second) {
      control_.RunAll();
      world_.Advance(1'000);
    }
  }

  // On the nodes that the map says.
  int Fragments(const BlobId& id) {
    int there = 0;
    for (int i = 0; i < 6; ++i) {
      const DataNodeState* holder = world_.node(Holder(i));
      const FragmentId fragment{id, static_cast<uint32_t>(i)};
      there += holder != nullptr && holder->fragments.contains(fragment) ? 1 : 0;
    }
    return there;
  }

  // Returns the number of blobs whose deletion was held.
  uint64_t ApproveDeletion() {
    control::HeldDeletion held;
    control_.Act([&](control::JobContext& context) {
      metadata::RecordStore records(&context.metadata, context.signal);
      held = control::ReadHeldDeletion(records).value();
      held.approved = true;
      REQUIRE(control::WriteHeldDeletion(records, held).ok());
    });
    return held.unreferenced;
  }

  bool IsQueuedForRepair(const BlobId& id) {
    pb::Operation list;
    list.mutable_list_repairs()->set_limit(100);
    const pb::OperationResult listed = world_.group(kFiles).Run({list});
    const auto& repairs = listed.repairs().repairs();
    return std::any_of(repairs.begin(), repairs.end(), [&](const auto& repair) {
      return repair.id().high() == id.high && repair.id().low() == id.low;
    });
  }

  World& world() { return world_; }

 private:
  World world_;
  ControlProcess control_;
};

}  // namespace

TEST_CASE("a lost blob holds up no move of its placement group, and comes back with its node") {
  Scenario scenario;
  const BlobId whole = scenario.Write(0);
  const BlobId lost = scenario.Write(1);
  for (const int place : {0, 1, 2}) {
    scenario.node(scenario.Holder(place)).fragments.erase({lost, static_cast<uint32_t>(place)});
  }
  const NodeId dead = scenario.Holder(3);
  const NodeId drained = scenario.Holder(4);
  for (const char* az : {"a", "b", "c"}) scenario.world().AddNode(az);
  scenario.SetUp(dead, false);
  pb::Operation drain;
  drain.mutable_drain_data_node()->set_node_id(drained);
  drain.mutable_drain_data_node()->set_draining(true);
  scenario.world().group(kSystemGroup).Run({drain});

  scenario.RunForMinutes();
  CHECK(control::PlacesOn(scenario.world().NewestState()->map(), dead) == 0);
  CHECK(control::PlacesOn(scenario.world().NewestState()->map(), drained) == 0);
  CHECK(scenario.Fragments(whole) == 6);
  CHECK(scenario.Fragments(lost) == 2);
  CHECK(scenario.IsQueuedForRepair(lost));
  CHECK(scenario.node(dead).fragments.contains({lost, 3}));

  scenario.SetUp(dead, true);
  scenario.RunForMinutes();
  CHECK(scenario.Fragments(whole) == 6);
  CHECK(scenario.Fragments(lost) == 6);
  CHECK_FALSE(scenario.IsQueuedForRepair(lost));
}

TEST_CASE("while a deletion is held, lost slots are rebuilt and all others stay") {
  constexpr uint32_t kForgotten = 100;
  Scenario scenario;
  const BlobId used = scenario.Write(0);
  BlobId forgotten;
  for (uint32_t slot = 1; slot <= kForgotten; ++slot) forgotten = scenario.Store(slot);
  scenario.world().Advance(int64_t{48} * 3'600'000);
  scenario.RunForMinutes(2);
  const NodeId dead = scenario.Holder(3);
  const NodeId drained = scenario.Holder(4);
  const auto places_on = [&](NodeId node) {
    return control::PlacesOn(scenario.world().NewestState()->map(), node);
  };
  const auto before = places_on(drained);
  for (const char* az : {"a", "b", "c"}) scenario.world().AddNode(az);
  scenario.SetUp(dead, false);
  pb::Operation drain;
  drain.mutable_drain_data_node()->set_node_id(drained);
  drain.mutable_drain_data_node()->set_draining(true);
  scenario.world().group(kSystemGroup).Run({drain});

  scenario.RunForMinutes(5);
  CHECK(places_on(dead) == 0);
  CHECK(places_on(drained) == before);
  CHECK(scenario.Fragments(used) == 6);
  CHECK(scenario.Fragments(forgotten) == 5);

  REQUIRE(scenario.ApproveDeletion() == kForgotten);
  scenario.RunForMinutes(5);
  CHECK(places_on(drained) == 0);
  CHECK(scenario.Fragments(used) == 6);
}

TEST_CASE("an outage of more nodes than a code can lose is waited for, however long it lasts") {
  Scenario scenario;
  const BlobId blob = scenario.Write(0);
  const std::vector<NodeId> dead = {scenario.Holder(0), scenario.Holder(1), scenario.Holder(2),
                                    scenario.Holder(3)};
  for (int i = 0; i < 2; ++i) {
    for (const char* az : {"a", "b", "c"}) scenario.world().AddNode(az);
  }
  for (const NodeId node : dead) scenario.SetUp(node, false);
  scenario.RunForMinutes(60);
  CHECK(scenario.Fragments(blob) == 6);
  for (const NodeId node : dead) scenario.SetUp(node, true);
  scenario.RunForMinutes();
  CHECK(scenario.Fragments(blob) == 6);
}

TEST_CASE("empty disks wait while a blob needs the old ones, even if no repair is queued") {
  Scenario scenario;
  const BlobId blob = scenario.Write(0);
  for (const int place : {4, 5}) scenario.node(scenario.Holder(place)).fragments.clear();
  const DataNodeState first = scenario.Unmount(scenario.Holder(0));
  const DataNodeState second = scenario.Unmount(scenario.Holder(1));
  scenario.RunForMinutes(3);
  CHECK_FALSE(scenario.IsUp(first.id));
  CHECK_FALSE(scenario.IsUp(second.id));
  CHECK(scenario.Holder(0) == first.id);
  scenario.Mount(first);
  CHECK(scenario.IsUp(first.id));
  scenario.RunForMinutes(3);
  CHECK(scenario.IsUp(second.id));
  CHECK(scenario.Fragments(blob) == 6);
}

TEST_CASE("an unmounted disk that a blob needs keeps its slot, so that readers wait for it") {
  Scenario scenario;
  const BlobId blob = scenario.Write(0);
  for (const int place : {3, 4, 5}) scenario.node(scenario.Holder(place)).fragments.clear();
  const DataNodeState disk = scenario.Unmount(scenario.Holder(0));
  scenario.world().AddNode(disk.az);
  scenario.RunForMinutes();
  CHECK(scenario.Holder(0) == disk.id);
  scenario.Mount(disk);
  scenario.RunForMinutes(3);
  CHECK(scenario.Fragments(blob) == 6);
}

TEST_CASE("a data node that is up but silent does not vouch for an empty disk") {
  Scenario scenario;
  scenario.Write(0);
  for (const int place : {4, 5}) scenario.node(scenario.Holder(place)).fragments.clear();
  const NodeId empty = scenario.Unmount(scenario.Holder(0)).id;
  const bool answers = GENERATE(false, true);
  scenario.node(scenario.Holder(1)).up = answers;
  scenario.RunForMinutes(1);
  CHECK(scenario.IsUp(empty) == answers);
}

TEST_CASE("the original disk replaces an admitted one if it has a blob's missing fragment") {
  Scenario scenario;
  const BlobId blob = scenario.Write(0);
  const DataNodeState original = scenario.Unmount(scenario.Holder(0));
  scenario.RunForMinutes(3);
  REQUIRE(scenario.IsUp(original.id));
  for (const int place : {3, 4, 5}) scenario.node(scenario.Holder(place)).fragments.clear();
  scenario.Mount(original);
  scenario.RunForMinutes(3);
  CHECK(scenario.Fragments(blob) == 6);
}

TEST_CASE("an empty disk waits while a blob needs the old one, also after the slots have moved") {
  Scenario scenario;
  const BlobId blob = scenario.Write(0);
  const DataNodeState disk = scenario.Unmount(scenario.GiveUpLastHolder(blob));
  scenario.RunForMinutes(1);
  CHECK_FALSE(scenario.IsUp(disk.id));
  scenario.Mount(disk);
  scenario.RunForMinutes(3);
  CHECK(scenario.Fragments(blob) == 6);
}

TEST_CASE("a node that has returned without slots is needed until its fragments are copied") {
  Scenario scenario;
  const NodeId returned = scenario.GiveUpLastHolder(scenario.Write(0));
  scenario.SetUp(returned, true);
  control::LossScan scan({.nodes = {returned}});
  CHECK(scenario.Finish(scan) == absl::StatusCode::kFailedPrecondition);
  scenario.RunForMinutes(3);
  CHECK(scenario.Finish(scan) == absl::StatusCode::kOk);
}

TEST_CASE("a lost blob does not keep a running node that has nothing of it") {
  Scenario scenario;
  scenario.GiveUpLastHolder(scenario.Write(0));
  control::LossScan scan({.nodes = {scenario.world().AddNode("a")}});
  CHECK(scenario.Finish(scan) == absl::StatusCode::kOk);
}

TEST_CASE("a lost blob does not keep a running member that lacks its fragment") {
  Scenario scenario;
  scenario.Write(0);
  const BlobId lost = scenario.Write(1);
  for (const uint32_t place : {0, 1, 2, 3})
    scenario.node(scenario.Holder(place)).fragments.erase({lost, place});
  control::LossScan without({.nodes = {scenario.Holder(0)}});
  CHECK(scenario.Finish(without) == absl::StatusCode::kOk);
  control::LossScan with({.nodes = {scenario.Holder(4)}});
  CHECK(scenario.Finish(with) == absl::StatusCode::kFailedPrecondition);
}

TEST_CASE("accepting lost blobs restores redundancy, and the old disk can still save them") {
  Scenario scenario;
  const BlobId whole = scenario.Write(0);
  const std::vector<BlobId> lost = {scenario.Write(1), scenario.Write(2)};
  for (const BlobId& blob : lost) {
    for (const uint32_t place : {1, 2, 3})
      scenario.node(scenario.Holder(place)).fragments.erase({blob, place});
  }
  const DataNodeState old_disk = scenario.Unmount(scenario.Holder(0));
  scenario.RunForMinutes(1);
  CHECK_THAT(std::string(scenario.Admit(old_disk.id, 1).message()),
             Catch::Contains("2 blobs have too few") && Catch::EndsWith("--accept-lost-blobs 2"));
  REQUIRE_FALSE(scenario.IsUp(old_disk.id));

  REQUIRE(scenario.Admit(old_disk.id, 2).ok());
  scenario.RunForMinutes(5);
  CHECK(control::PlacesUnderWay(scenario.world().NewestState()->map()) == 0);
  CHECK(scenario.Fragments(whole) == 6);
  for (const BlobId& blob : lost) CHECK(scenario.Fragments(blob) == 2);

  scenario.Mount(old_disk);
  scenario.RunForMinutes(3);
  for (const BlobId& blob : lost) CHECK(scenario.Fragments(blob) == 6);
}

TEST_CASE("more failed disks than a code can lose are replaced one by one") {
  Scenario scenario;
  const BlobId lost = scenario.Write(0);
  std::vector<NodeId> failed;
  for (const int place : {0, 1, 2, 3}) failed.push_back(scenario.Holder(place));
  for (const NodeId node : failed) scenario.Unmount(node);
  scenario.RunForMinutes(1);
  for (const NodeId node : failed) REQUIRE(scenario.Admit(node, 1).ok());
  scenario.RunForMinutes();
  CHECK(control::PlacesUnderWay(scenario.world().NewestState()->map()) == 0);
  CHECK(scenario.Fragments(lost) == 2);
}

TEST_CASE("a finished scan no longer holds once a node that it counted is down") {
  Scenario scenario;
  scenario.Write(0);
  for (const int place : {4, 5}) scenario.node(scenario.Holder(place)).fragments.clear();
  scenario.SetUp(scenario.Holder(0), false);
  control::LossScan scan({.nodes = {scenario.Holder(0)}});
  CHECK(scenario.Finish(scan) == absl::StatusCode::kOk);
  scenario.SetUp(scenario.Holder(1), false);
  CHECK(scenario.Finish(scan) == absl::StatusCode::kFailedPrecondition);
}

// Its quorum of four includes both disks, so two fragments would be left of an acknowledged blob.
TEST_CASE("a write that was stored on lost disks cannot commit behind their scan") {
  Scenario scenario;
  const uint64_t membership = scenario.Group().membership();
  const BlobId blob = scenario.Store(0);
  for (const int place : {4, 5}) scenario.node(scenario.Holder(place)).fragments.clear();
  const std::set<NodeId> lost = {scenario.Holder(0), scenario.Holder(1)};
  SECTION("empty disks are admitted") {
    for (const NodeId node : lost) scenario.Unmount(node);
    scenario.RunOnce();
    for (const NodeId node : lost) REQUIRE(scenario.IsUp(node));
  }
  SECTION("the nodes are about to be removed") {
    for (const NodeId node : lost) scenario.SetUp(node, false);
    control::LossScan scan({.nodes = lost});
    REQUIRE(scenario.Finish(scan) == absl::StatusCode::kOk);
  }
  CHECK(scenario.Commit(0, blob, membership) == pb::FS_DELAY);
}

}  // namespace openefs::moves
