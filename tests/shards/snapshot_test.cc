#include <catch2/catch.hpp>

#include "control/cluster/groups/snapshot_coordinator.h"
#include "tests/shards/tree.h"

namespace openefs::shards {
namespace {

struct SnapshotTree : Tree {
  SnapshotTree() {
    Must(Create(in[1], "old"));
    Must(Spread(in[1]));
    Must(Link(Must(Create(in[2], "f")), in[1], NameInPart(3, "link")));
    Must(Mkdir(in[1], NameInPart(0, "d")));
    begin.set_uuid("u");
    begin.set_name("s");
    wire.before = [this, deliver = wire.before](pb::SegmentRequest& request) {
      return calls_left-- > 0 && deliver(request);
    };
  }

  pb::FileRef Then(const pb::FileRef& directory) {
    return Must(Lookup(Must(Lookup(directory, ".snapshot")), "s"));
  }

  void DeleteAll() {
    const pb::SnapshotsResult listed = coordinator.List().value_or(pb::SnapshotsResult());
    for (const auto& snapshot : listed.snapshots()) (void)coordinator.Drop(snapshot.number());
    for (bool more = true; more;) more = coordinator.Purge().value_or(false);
  }

  int calls_left = INT_MAX;  // then the coordinator is dead
  pb::BeginSnapshot begin;
  migration::Wire wire = cluster.ControlWire();
  control::SnapshotCoordinator coordinator{&wire, std::make_shared<StopSignal>(), cluster.fs()};
};

TEST_CASE_METHOD(SnapshotTree, "snapshots: a striped directory keeps its names in all shards") {
  const std::string before = Dump(root);
  REQUIRE(coordinator.Take(begin).ok());
  for (const auto& name : {std::string("old"), NameInPart(3, "link"), NameInPart(0, "d")})
    Must(Remove(in[1], name));
  Must(Remove(in[2], "f"));
  Must(Spread(in[2]));
  front_end = cluster.AddFrontEnd();  // it learns shortcuts without the old names
  for (const int i : {1, 2}) Must(Create(in[i], NameInPart(3, "new")));
  CHECK(Dump(Then(root)) == before);
  Must(Open(Then(in[1]), "old"));
  Must(Open(Then(in[2]), "f"));
  Must(Open(Then(in[1]), NameInPart(3, "link")));
  CHECK(Error(Rename(Then(in[1]), "old", in[3], "g")) == pb::FS_ROFS);
  pb::FileRef at = Must(Lookup(Then(in[1]), NameInPart(0, "d")));
  for (int level = 0; level < 3; ++level) at = Must(LookupParent(at));
  CHECK(at.DebugString() == in[1].DebugString());
  Check();
}

TEST_CASE("snapshots: a coordinator may die at any call") {
  const bool retakes = GENERATE(true, false);
  bool has_died = true;
  for (int calls = 0; has_died; ++calls) {
    CAPTURE(calls, retakes);
    SnapshotTree tree;
    const std::string before = tree.Dump(tree.root);
    tree.calls_left = calls;
    const bool is_taken = tree.coordinator.Take(tree.begin).ok();
    tree.Must(Rename(tree.in[2], "f", tree.in[3], "g"));
    if (is_taken) tree.DeleteAll();
    has_died = std::exchange(tree.calls_left, INT_MAX) < 0;
    if (retakes) {
      REQUIRE(tree.coordinator.Take(tree.begin).status() == absl::OkStatus());
      const std::string then = tree.Dump(tree.Then(tree.root));
      CHECK((then == before || then == tree.Dump(tree.root)));
    }
    tree.DeleteAll();
    CHECK(tree.cluster.RowsOf(metadata::KeyTag::kSnapshot).empty());
    tree.Check();
  }
}

TEST_CASE_METHOD(SnapshotTree, "snapshots: no shard freezes while another is away") {
  cluster.stuck = ShardId(cluster.fs(), 2);
  CHECK(absl::IsUnavailable(coordinator.Take(begin).status()));
  CHECK(cluster.RowsOf(metadata::KeyTag::kSnapshotHead).empty());
}

}  // namespace
}  // namespace openefs::shards
