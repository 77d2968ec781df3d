#include <catch2/catch.hpp>

#include "common/limits.h"
#include "control/cluster/repair/deletion_guard.h"
#include "control/cluster/repair/jobs.h"
#include "control/cluster/repair/reconciled_nodes.h"
#include "tests/control/support/fakes.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::control {
namespace {

constexpr auto kUp = pb::NODE_UP;
constexpr auto kDown = pb::NODE_DOWN;

// What the groups of the metadata know of blobs, and what they were told.
struct Records {
  std::map<GroupId, std::map<BlobId, uint32_t>> blobs;  // length; 0: waits to be collected
  std::map<GroupId, absl::Status> errors;
  metadata::ClusterStatePtr cluster;
  uint32_t page = ~0u;
  uint64_t time_ms = 0;
  std::map<BlobId, uint32_t> queued;
  metadata::testing::TestGroup system{kSystemGroup};

  void List(GroupId group, const pb::ListPlacedBlobs& list, pb::PlacedBlobsResult* result) {
    const auto placement_group = static_cast<uint16_t>(list.placement_group());
    const BlobId after = std::max(FromProto(list.after()), BlobId::Make(placement_group, 0, 0));
    auto it = blobs[group].upper_bound(after);
    const auto is_listed = [&] {
      return it != blobs[group].end() && it->first.placement_group() == placement_group;
    };
    for (uint32_t n = 0; is_listed() && n < std::min(list.limit(), page); ++it, ++n) {
      auto* blob = result->add_blobs();
      *blob->mutable_id() = ToProto(it->first);
      blob->set_length(it->second);
    }
    result->set_end(!is_listed());
  }

  void Check(GroupId group, const pb::CheckBlobs& check, pb::CheckBlobsResult* result) {
    for (const pb::BlobId& id : check.blobs()) {
      const auto found = blobs[group].find(FromProto(id));
      result->add_known(found != blobs[group].end());
      result->add_blob_lengths(found == blobs[group].end() ? 0 : found->second);
    }
  }

  // Each group goes by a time of its own, which no host's clock moves.
  void Condemn(GroupId group, const pb::CondemnBlobs& condemn, pb::CondemnBlobsResult* result) {
    for (const pb::BlobId& id : condemn.blobs()) {
      const bool old = FromProto(id).created_ms() + kBlobOrphanMs < time_ms;
      result->add_garbage(old && !blobs[group].contains(FromProto(id)));
    }
  }

  absl::Status operator()(GroupId group, const pb::Operation& op, pb::OperationResult& result) {
    if (!errors[group].ok()) return errors[group];
    if (op.has_condemn_blobs()) {
      Condemn(group, op.condemn_blobs(), result.mutable_condemn_blobs());
    }
    if (op.has_read_records() || op.has_change_records()) result = system.Run({op});
    if (op.has_get_cluster_state()) *result.mutable_cluster_state() = *cluster;
    if (op.has_list_placed_blobs()) {
      List(group, op.list_placed_blobs(), result.mutable_placed_blobs());
    }
    if (op.has_check_blobs()) Check(group, op.check_blobs(), result.mutable_check_blobs());
    for (const auto& repair : op.queue_repairs().repairs()) {
      if (blobs[group][FromProto(repair.id())] == 0) FAIL("a repair of what nobody uses");
      queued[FromProto(repair.id())] |= repair.missing_mask();
    }
    return absl::OkStatus();
  }
};

struct CompareFixture {
  explicit CompareFixture(std::shared_ptr<pb::ClusterState> cluster)
      : job(MakeCompareJob(), cluster, std::ref(records)) {
    records.cluster = cluster;
    now_ms = static_cast<uint64_t>(job.clock.WallMs());
    records.time_ms = now_ms;
  }
  explicit CompareFixture(const std::vector<pb::NodeStatus>& nodes,
                          const std::vector<GroupId>& groups = {1})
      : CompareFixture(Cluster(nodes, groups)) {}

  BlobId Old(uint64_t random, uint16_t group = 1) const {
    return BlobId::Make(group, now_ms - kBlobOrphanMs - 1, random);
  }
  BlobId Young(uint64_t random) const { return BlobId::Make(1, now_ms, random); }

  // In use, and whole.
  void Store(BlobId id, GroupId group = 1) {
    records.blobs[group][id] = 100;
    for (auto& [node, fake] : job.nodes) fake->blobs.insert(id);
  }

  // One pass over everything, if one is due.
  void Pass() {
    int rounds = 0;
    for (auto end = job.Run(); !end.ok() || *end == RoundEnd::kMore; end = job.Run()) {
      REQUIRE(++rounds < 10'000);
      if (!end.ok()) return;
    }
  }
  void PassLater() {
    job.clock.AdvanceMs(24 * 3'600 * 1'000);
    Pass();
  }
  size_t Deleted() const {
    size_t deleted = 0;
    for (const auto& [id, node] : job.nodes) deleted += node->deleted.size();
    return deleted;
  }

  Records records;
  JobFixture job;
  uint64_t now_ms = 0;
};

// 48 nodes. Each of 16 placement groups has six of them and 200 blobs. One pass has finished.
struct WideCompareFixture : CompareFixture {
  static constexpr uint16_t kGroups = 16;
  static constexpr uint64_t kGroupBlobs = 200;
  static constexpr uint64_t kGroupFragments = 6 * kGroupBlobs;

  static std::shared_ptr<pb::ClusterState> Map() {
    auto cluster = Cluster(std::vector<pb::NodeStatus>(48, kUp));
    cluster->mutable_map()->clear_placement_groups();
    for (uint32_t id = 1; id <= kGroups; ++id) {
      pb::PlacementGroup* group = cluster->mutable_map()->add_placement_groups();
      group->set_id(id);
      group->set_code(pb::RS_3_3);
      for (uint32_t slot = 0; slot < 6; ++slot) group->add_node_ids(id % 8 * 6 + slot + 1);
    }
    return cluster;
  }
  WideCompareFixture() : CompareFixture(Map()) {
    for (auto& [id, node] : job.nodes) node->fragment %= 6;
    for (const pb::PlacementGroup& group : records.cluster->map().placement_groups()) {
      for (uint64_t i = 1; i <= kGroupBlobs; ++i) {
        const BlobId id = Old(i, static_cast<uint16_t>(group.id()));
        records.blobs[1][id] = 100;
        for (const NodeId node : group.node_ids()) job.nodes[node]->blobs.insert(id);
      }
    }
    records.page = kGroupBlobs / 2;
    Pass();
    REQUIRE(Compared() == kGroups * kGroupFragments);
    before = compared.Value();
    job.clock.AdvanceMs(60'000);
  }

  uint64_t Compared() const { return compared.Value() - before; }
  void RunUntilCompared(uint64_t fragments) {
    while (Compared() < fragments) REQUIRE(job.Run().value() == RoundEnd::kMore);
  }
  bool Reconciled(NodeId node) {
    pb::DataNodeStatus status;
    job.nodes[node]->Status([&](const auto& reply) { status = reply.value(); });
    return IsReconciled(ReadReconciledMarks(store).value(), node, status);
  }

  metadata::RecordStore store{&job.metadata};
  FakeDataNode& first = *job.nodes[1];  // in groups 8 and 16
  metrics::Counter& compared =
      metrics::GetCounter("openefs_compare_fragments_total", "Fragments checked by reconciliation");
  uint64_t before = compared.Value();
};

using Queued = std::map<BlobId, uint32_t>;

}  // namespace

TEST_CASE("compare: what nodes have forgotten or damaged is queued for repair") {
  CompareFixture fixture({kUp, kUp, kUp}, {1, 2});
  for (uint64_t i = 1; i <= 5; ++i) fixture.Store(fixture.Old(i), i < 3 ? 1 : 2);
  fixture.Store(fixture.Young(6));
  fixture.job.nodes[1]->blobs.erase(fixture.Old(1));
  fixture.job.nodes[2]->blobs.erase(fixture.Old(4));
  fixture.job.nodes[3]->blobs.erase(fixture.Old(4));
  fixture.job.nodes[3]->corrupt.insert(fixture.Old(5));
  fixture.Pass();
  CHECK(fixture.records.queued ==
        Queued{{fixture.Old(1), 0b001}, {fixture.Old(4), 0b110}, {fixture.Old(5), 0b100}});
  CHECK(fixture.Deleted() == 0);
  CHECK(fixture.job.items.Value() == 3);
}

TEST_CASE("compare: an empty disk lacks everything") {
  CompareFixture fixture({kUp, kUp, kUp});
  for (uint64_t i = 1; i <= 10'000; ++i) fixture.Store(fixture.Old(i));
  fixture.job.nodes[2]->blobs.clear();
  fixture.Pass();
  CHECK(fixture.records.queued.size() == 10'000);
}

TEST_CASE("compare: only what is old and no group knows is deleted, wherever it is") {
  const auto cluster = Cluster({kUp, kUp, kUp}, {1, 2});
  pb::DataNode* other = cluster->mutable_map()->add_data_nodes();  // in no placement group
  other->set_node_id(4);
  CompareFixture fixture(cluster);
  fixture.Store(fixture.Old(1));
  fixture.Store(fixture.Old(2), 2);
  fixture.records.blobs[2][fixture.Old(3)] = 0;  // up to the collector
  fixture.job.nodes[1]->blobs.insert(fixture.Old(3));
  fixture.job.nodes[1]->blobs.insert(fixture.Old(4));
  fixture.job.nodes[2]->blobs.insert(fixture.Young(5));
  fixture.job.nodes[4]->blobs = {fixture.Old(6), fixture.Old(7, 0), fixture.Old(8, 77)};
  fixture.Pass();
  CHECK(fixture.job.nodes[1]->deleted == std::vector<BlobId>{fixture.Old(4)});
  CHECK(fixture.job.nodes[2]->deleted.empty());
  CHECK(fixture.job.nodes[4]->deleted.size() == 3);
  CHECK(fixture.records.queued.empty());
}

TEST_CASE("compare: an unusual share of unreferenced blobs is deleted only after approval") {
  CompareFixture fixture({kUp, kUp, kUp});
  metadata::RecordStore records(&fixture.job.context.metadata);
  const auto forget = [&](uint64_t first, uint64_t count) {
    for (uint64_t i = first; i < first + count; ++i) fixture.records.blobs[1].erase(fixture.Old(i));
  };
  for (uint64_t i = 1; i <= 1'000; ++i) fixture.Store(fixture.Old(i));
  fixture.records.page = 20;
  forget(1, 100);
  fixture.Pass();
  fixture.PassLater();
  CHECK(fixture.Deleted() == 0);
  HeldDeletion held = ReadHeldDeletion(records).value();
  CHECK(held.unreferenced == 100);
  CHECK(held.in_use == 900);
  held.approved = true;
  REQUIRE(WriteHeldDeletion(records, held).ok());
  SECTION("the approval counts once") {
    fixture.Pass();
    CHECK(fixture.Deleted() == 300);
    forget(101, 100);
    fixture.PassLater();
    CHECK(fixture.Deleted() == 300);
  }
  SECTION("it does not cover a larger loss") {
    forget(101, 500);
    fixture.Pass();
    CHECK(fixture.Deleted() == 0);
  }
  CHECK(!ReadHeldDeletion(records).value().approved);
}

TEST_CASE("compare: a malformed record holds deletions until a pass replaces it") {
  CompareFixture fixture({kUp, kUp, kUp});
  metadata::RecordStore records(&fixture.job.context.metadata);
  metadata::RecordChange damage;
  damage.Put("held-deletion", "1000 ? yes");
  REQUIRE(records.Change(damage).value());
  CHECK(ReadHeldDeletion(records).value().AwaitsApproval());

  const uint64_t forgotten = GENERATE(0, 100);
  for (uint64_t i = 1; i <= 1'000; ++i) fixture.Store(fixture.Old(i));
  for (uint64_t i = 1; i <= forgotten; ++i) fixture.records.blobs[1].erase(fixture.Old(i));
  fixture.Pass();
  fixture.PassLater();
  CHECK(fixture.Deleted() == 0);
  CHECK(ReadHeldDeletion(records).value().unreferenced == forgotten);
}

TEST_CASE("compare: what was collected while a node was down needs no approval") {
  auto cluster = Cluster({kUp, kUp, kUp, kUp, kUp, kUp});
  SECTION("it has too little to read a blob") {}
  SECTION("it has whole copies, and has lost its slot") {
    cluster = Cluster({kUp, kUp, kUp});
    cluster->mutable_map()->add_data_nodes()->set_node_id(4);
    cluster->mutable_map()->mutable_placement_groups(0)->set_node_ids(2, 4);
  }
  CompareFixture fixture(cluster);
  for (uint64_t i = 1; i <= 1'000; ++i) fixture.job.nodes[3]->blobs.insert(fixture.Old(i));
  fixture.Pass();
  CHECK(fixture.Deleted() == 1'000);
}

TEST_CASE("compare: the last fragments that make forgotten blobs readable are held") {
  const size_t nodes = GENERATE(3, 6);
  const NodeId survivors = nodes == 3 ? 1 : 3;
  CompareFixture fixture(std::vector<pb::NodeStatus>(nodes, kUp));
  for (NodeId node = 1; node <= survivors; ++node) {
    for (uint64_t i = 1; i <= 100; ++i) fixture.job.nodes[node]->blobs.insert(fixture.Old(i));
  }
  fixture.Pass();
  CHECK(fixture.Deleted() == 0);
  metadata::RecordStore records(&fixture.job.context.metadata);
  CHECK(ReadHeldDeletion(records).value().unreferenced == 100);
}

// A disk that was given up came back: what it has may be all that is left.
TEST_CASE("compare: a fragment beside its place goes when the place has its own") {
  const auto cluster = Cluster({kUp, kUp, kUp});
  cluster->mutable_map()->mutable_placement_groups(0)->set_membership(5);
  cluster->mutable_map()->add_data_nodes()->set_node_id(4);  // in no placement group
  CompareFixture fixture(cluster);
  for (const uint64_t i : {1, 2}) fixture.Store(fixture.Old(i));
  fixture.job.nodes[4]->fragment = 2;
  fixture.job.nodes[3]->blobs.erase(fixture.Old(1));
  fixture.Pass();
  CHECK(fixture.job.nodes[4]->deleted == std::vector<BlobId>{fixture.Old(2)});
  CHECK(fixture.records.queued == Queued{{fixture.Old(1), 0b100}});
  // What only this disk has is copied to where it belongs, and goes then as well.
  CHECK(fixture.job.nodes[3]->blobs.contains(fixture.Old(1)));
  fixture.Pass();
  CHECK(fixture.job.nodes[4]->deleted == std::vector<BlobId>{fixture.Old(2), fixture.Old(1)});
}

TEST_CASE("compare: nothing is said of a node that is down or does not answer") {
  CompareFixture fixture({kDown, kUp, kUp, kUp});
  for (uint64_t i = 1; i <= 10; ++i) fixture.Store(fixture.Old(i));
  for (auto& [id, node] : fixture.job.nodes) node->blobs.erase(fixture.Old(id));
  fixture.job.nodes[2]->error = absl::UnavailableError("restarting");
  fixture.job.nodes[3]->silent = true;
  fixture.Pass();
  CHECK(fixture.records.queued == Queued{{fixture.Old(4), 0b1000}});
  CHECK(fixture.job.nodes[1]->lists == 0);
  // They answer again: it does not take a day.
  fixture.job.nodes[2]->error = absl::OkStatus();
  fixture.job.nodes[3]->silent = false;
  fixture.job.clock.AdvanceMs(11 * 60 * 1'000);
  fixture.Pass();
  CHECK(fixture.records.queued.size() == 3);
}

TEST_CASE("compare: a node that hangs is waited for once, and not at every page") {
  CompareFixture fixture({kUp, kUp, kUp});
  for (uint64_t i = 1; i <= 10'000; ++i) fixture.Store(fixture.Old(i));
  fixture.job.nodes[3]->silent = true;
  fixture.job.nodes[2]->blobs.erase(fixture.Old(9'999));
  fixture.Pass();
  CHECK(fixture.job.nodes[2]->lists > 2);
  CHECK(fixture.job.nodes[3]->lists <= 1);
  CHECK(fixture.records.queued == Queued{{fixture.Old(9'999), 0b010}});
}

TEST_CASE("compare: while a group does not answer, nothing is missing and nothing is garbage") {
  CompareFixture fixture({kUp, kUp, kUp}, {1, 2});
  fixture.Store(fixture.Old(1));
  fixture.Store(fixture.Old(2), 2);
  fixture.job.nodes[1]->blobs.erase(fixture.Old(1));
  fixture.records.errors[2] = absl::UnavailableError("no leader");
  fixture.Pass();
  CHECK(fixture.records.queued.empty());
  CHECK(fixture.Deleted() == 0);
  fixture.records.errors.clear();
  fixture.Pass();
  CHECK(fixture.records.queued == Queued{{fixture.Old(1), 1}});
  CHECK(fixture.Deleted() == 0);
}

TEST_CASE("compare: a control host whose clock is days ahead deletes nothing that is young") {
  CompareFixture fixture({kUp});
  fixture.job.nodes[1]->blobs = {fixture.Young(1), fixture.Old(2)};
  fixture.job.clock.AdvanceMs(int64_t{72} * 3'600 * 1'000);
  fixture.Pass();
  CHECK(fixture.job.nodes[1]->deleted == std::vector<BlobId>{fixture.Old(2)});
}

TEST_CASE("compare: what is left without any file system is found, if the metadata says so") {
  CompareFixture fixture({kUp}, {});
  fixture.job.nodes[1]->blobs = {fixture.Old(1)};
  fixture.records.errors[kFirstNamespaceGroup] = absl::UnavailableError("no leader");
  fixture.Pass();
  CHECK(fixture.Deleted() == 0);
  fixture.records.errors.clear();
  fixture.Pass();
  CHECK(fixture.Deleted() == 1);
}

TEST_CASE("compare: a file system that is new since the round began is asked as well") {
  CompareFixture fixture({kUp});
  fixture.job.nodes[1]->blobs = {fixture.Old(1)};
  fixture.records.cluster = Cluster({kUp}, {1, 2});
  fixture.records.blobs[2][fixture.Old(1)] = 100;
  fixture.Pass();
  CHECK(fixture.Deleted() == 0);
}

TEST_CASE("compare: what changes between the two lists is neither missing nor garbage") {
  CompareFixture fixture({kUp, kUp, kUp});
  fixture.Store(fixture.Old(1));
  fixture.Store(fixture.Old(2));
  fixture.job.nodes[1]->on_list = [&] {
    if (fixture.job.nodes[1]->lists != 2) return;  // the first asks where its fragments begin
    // One is collected, another committed, a third one removed and still there.
    for (auto& [id, node] : fixture.job.nodes) node->blobs.erase(fixture.Old(1));
    fixture.records.blobs[1].erase(fixture.Old(1));
    fixture.Store(fixture.Old(3));
    fixture.records.blobs[1][fixture.Old(2)] = 0;
    fixture.job.nodes[1]->blobs.erase(fixture.Old(2));
  };
  fixture.Pass();
  CHECK(fixture.records.queued.empty());
  CHECK(fixture.Deleted() == 0);
}

TEST_CASE("compare: pages of different lengths are merged to the end") {
  const auto cluster = Cluster({kUp, kUp, kUp}, {1, 2});
  for (const uint32_t id : {3, 9}) {
    pb::PlacementGroup* group = cluster->mutable_map()->add_placement_groups();
    *group = cluster->map().placement_groups(0);
    group->set_id(id);
  }
  CompareFixture fixture(cluster);
  Queued wanted;
  for (uint64_t i = 1; i <= 600; ++i) {
    const BlobId id = fixture.Old(i, i % 2 == 0 ? 1 : 9);
    fixture.Store(id, i % 3 == 0 ? 1 : 2);
    if (i % 50 == 0) wanted[id] = 0b010;
    if (i % 50 == 0) fixture.job.nodes[2]->blobs.erase(id);
    if (i % 20 == 0) fixture.job.nodes[3]->blobs.insert(fixture.Old(1'000 + i, 9));
  }
  fixture.records.page = 17;
  fixture.job.nodes[1]->page = 5;
  fixture.job.nodes[2]->page = 11;
  fixture.Pass();
  CHECK(fixture.records.queued == wanted);
  CHECK(fixture.Deleted() == 30);
}

TEST_CASE("compare: a node that comes back is compared at once, others after hours") {
  CompareFixture fixture({kUp, kUp, kDown});
  fixture.Store(fixture.Old(1));
  fixture.job.nodes[3]->blobs = {fixture.Old(2)};  // collected while it was away
  fixture.Pass();
  fixture.job.nodes[1]->blobs.clear();
  fixture.Pass();
  CHECK(fixture.records.queued.empty());  // not due
  fixture.job.context.cluster = Cluster({kUp, kUp, kUp});
  fixture.Pass();
  CHECK(fixture.records.queued == Queued{{fixture.Old(1), 0b101}});
  CHECK(fixture.job.nodes[3]->deleted == std::vector<BlobId>{fixture.Old(2)});
  fixture.records.queued.clear();
  fixture.PassLater();
  CHECK(fixture.records.queued.size() == 1);
}

TEST_CASE("compare: a late write to a slot's former node is deleted soon after rebalancing") {
  const auto cluster = Cluster({kUp, kUp, kUp});
  cluster->mutable_map()->add_data_nodes()->set_node_id(4);
  CompareFixture fixture(cluster);
  fixture.job.nodes[4]->fragment = 2;
  fixture.Pass();
  cluster->mutable_map()->mutable_placement_groups(0)->set_membership(5);
  fixture.Pass();
  for (const uint64_t i : {1, 2}) {  // One pass follows, and no second one.
    fixture.Store(fixture.Young(i));
    fixture.job.clock.AdvanceMs(10'000);
    fixture.Pass();
    CHECK(fixture.job.nodes[4]->deleted == std::vector<BlobId>{fixture.Young(1)});
  }
}

TEST_CASE("compare: damage that a node counts is looked for within a minute") {
  CompareFixture fixture({kUp, kUp, kUp});
  fixture.Store(fixture.Old(1));
  fixture.Pass();
  fixture.job.nodes[2]->corrupt.insert(fixture.Old(1));
  fixture.job.nodes[2]->damage = 1;
  fixture.job.clock.AdvanceMs(60'000);
  fixture.Pass();
  CHECK(fixture.records.queued == Queued{{fixture.Old(1), 0b010}});
}

TEST_CASE("compare: a restarted node counts as reconciled only after a pass that heard it") {
  CompareFixture fixture({kUp, kUp, kUp});
  fixture.Store(fixture.Old(1));
  fixture.Pass();
  FakeDataNode& node = *fixture.job.nodes[2];
  const auto is_reconciled = [&] {
    pb::DataNodeStatus status;
    status.set_restart_id(node.restart_id);
    metadata::RecordStore records(&fixture.job.metadata);
    return ReadReconciledMarks(records).value().contains(LossMark(2, status));
  };
  node.restart_id = 1'000;  // too quickly to be marked down
  node.blobs.clear();
  CHECK_FALSE(is_reconciled());
  fixture.job.clock.AdvanceMs(60'000);
  fixture.Pass();
  CHECK(fixture.records.queued == Queued{{fixture.Old(1), 0b010}});
  CHECK(is_reconciled());

  node.restart_id = 2'000;
  SECTION("it fails during the pass") {
    node.on_list = [&] { node.error = absl::UnavailableError("down"); };
  }
  SECTION("it restarts during the pass") {
    node.on_list = [&] { node.restart_id = 3'000; };
  }
  fixture.PassLater();
  CHECK_FALSE(is_reconciled());
  node.on_list = nullptr;
  node.error = absl::OkStatus();
  fixture.PassLater();
  CHECK(is_reconciled());
}

TEST_CASE_METHOD(WideCompareFixture,
                 "compare: a crash of one node of 48 costs an eighth of a pass") {
  first.restart_id = 1'000;
  first.corrupt.insert(Old(1, 16));
  const bool is_pass_due = GENERATE(false, true);
  if (is_pass_due) job.clock.AdvanceMs(24 * 3'600 * 1'000);
  RunUntilCompared(kGroupFragments);
  CHECK_FALSE(Reconciled(1));
  job.job = MakeCompareJob();
  RunUntilCompared(2 * kGroupFragments);
  CHECK(Reconciled(1));
  CHECK(records.queued == Queued{{Old(1, 16), 1}});
  Pass();
  CHECK(Compared() == (is_pass_due ? 2u + kGroups : 2u) * kGroupFragments);
}

TEST_CASE_METHOD(WideCompareFixture, "compare: a new worker repeats only the unfinished group") {
  job.clock.AdvanceMs(24 * 3'600 * 1'000);
  RunUntilCompared(5 * kGroupFragments + kGroupFragments / 2);
  job.job = MakeCompareJob();
  Pass();
  CHECK(Compared() == kGroups * kGroupFragments + kGroupFragments / 2);
}

TEST_CASE_METHOD(WideCompareFixture, "compare: the deletion guard counts over groups and workers") {
  for (uint16_t group = 1; group <= kGroups; ++group) {
    for (uint64_t i = 1; i <= 5; ++i) records.blobs[1].erase(Old(i, group));
  }
  first.restart_id = 1'000;
  RunUntilCompared(10 * kGroupFragments);
  job.job = MakeCompareJob();
  Pass();
  CHECK(Deleted() == 0);
  HeldDeletion held = ReadHeldDeletion(store).value();
  CHECK(held.unreferenced == 80);
  CHECK(held.in_use == kGroups * kGroupBlobs - 80);
  held.approved = true;
  REQUIRE(WriteHeldDeletion(store, held).ok());
  job.job = MakeCompareJob();
  RunUntilCompared(Compared() + 8 * kGroupFragments);
  job.job = MakeCompareJob();
  Pass();
  Pass();
  CHECK(Deleted() == 6 * 80);
}

TEST_CASE_METHOD(WideCompareFixture, "compare: damage that a node names needs no listing") {
  *first.reported.add_damaged()->mutable_blob() = ToProto(Old(1, 8));
  first.corrupt.insert(Old(1, 8));
  first.damage = GENERATE(1u, 2u);  // the second finding has no name
  Pass();
  CHECK(records.queued == Queued{{Old(1, 8), 1}});
  CHECK(Compared() == (first.damage == 1 ? 0 : 2 * kGroupFragments));
  CHECK(Reconciled(1));
}

TEST_CASE_METHOD(WideCompareFixture,
                 "compare: a clean restart is trusted, and an old image is not") {
  first.restart_id = 1'000;
  Pass();
  first.error = absl::UnavailableError("the control node boots first");
  job.job = MakeCompareJob();
  job.nodes[2]->restart_id = 5'000;
  Pass();
  first.error = absl::OkStatus();
  first.restart_id = 2'000;
  first.reported.mutable_clean_stop()->set_restart_id(1'000);
  CHECK(Reconciled(1));
  job.clock.AdvanceMs(60'000);
  Pass();
  CHECK(Reconciled(1));
  first.restart_id = 3'000;
  CHECK_FALSE(Reconciled(1));
}

TEST_CASE_METHOD(WideCompareFixture, "compare: an image from a store's first stop is old too") {
  first.restart_id = 0;
  Pass();
  first.restart_id = 2'000;
  first.reported.mutable_clean_stop()->set_restart_id(0);
  CHECK(Reconciled(1));
  job.clock.AdvanceMs(60'000);
  Pass();
  CHECK(Reconciled(1));
  first.restart_id = 3'000;
  CHECK_FALSE(Reconciled(1));
}

}  // namespace openefs::control
