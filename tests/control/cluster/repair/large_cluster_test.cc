// What the jobs that visit all blobs ask of 240 data nodes, by counts.
#include "tests/control/support/large_cluster.h"

#include <catch2/catch.hpp>

#include "control/cluster/repair/comparison.h"
#include "control/cluster/repair/jobs.h"
#include "control/cluster/repair/loss_scan.h"
#include "control/cluster/repair/repair_backlog.h"

namespace openefs::control {
namespace {

absl::StatusOr<int> StepsToFinish(LossScan& scan, LargeCluster& cluster) {
  for (int steps = 1;; ++steps) {
    const absl::StatusOr<bool> done = scan.Step(cluster.context);
    if (!done.ok()) return done.status();
    if (*done) return steps;
  }
}

TEST_CASE("large cluster: a sync of a data node collects hundreds of fragments", "[scale]") {
  const GroupId busy = GENERATE(1, 40);
  LargeCluster cluster(LargeCluster::kPlacementGroups, LargeCluster::kFullGroupBlobs, 64);
  constexpr uint64_t kGarbage = 80'000;
  for (GroupId group = 1; group <= busy; ++group) cluster.garbage[group] = kGarbage / busy;
  const std::unique_ptr<Job> job = MakeCollectJob();
  int rounds = 0;
  while (job->RunRound(cluster.context).value() == RoundEnd::kMore) ++rounds;
  CHECK(cluster.forgotten_blobs == kGarbage);
  CHECK(cluster.deleted_fragments == 6 * kGarbage);
  CHECK(cluster.deleted_fragments / cluster.deletions >= 400);
  CHECK(rounds <= 4);
}

TEST_CASE("large cluster: reconciliation lists little twice, whoever has the blobs", "[scale]") {
  LargeCluster cluster(LargeCluster::kPlacementGroups, LargeCluster::kFullGroupBlobs, 64);
  SECTION("one metadata group has nearly all") {
    cluster.owner = [](uint64_t n) -> GroupId { return n % 10 == 0 ? n / 10 % 64 + 1 : 7; };
  }
  SECTION("all have some") {
    cluster.owner = [](uint64_t n) -> GroupId { return n % 64 + 1; };
  }
  const BlobId lost = LargeCluster::Blob(2'000, 9'000);
  cluster.missing.insert({LargeCluster::Holder(2'000, 4), lost});
  Comparison comparison;
  comparison.Seek(2'000);
  uint64_t blobs = 0;
  std::vector<std::pair<BlobId, uint32_t>> lacking;
  constexpr int kStretches = 4;
  for (int i = 0; i < kStretches; ++i) {
    const Stretch stretch = comparison.NextIn(cluster.context, 2'000).value();
    blobs += stretch.blobs;
    for (const auto& blob : stretch.lacking) lacking.emplace_back(blob.id, blob.missing_mask);
    CHECK(stretch.unknown.empty());
  }
  CHECK(lacking == std::vector<std::pair<BlobId, uint32_t>>{{lost, 1u << 4}});
  CHECK(blobs >= kStretches * 3'000);
  CHECK(cluster.listed_blobs <= 2 * blobs);
  CHECK(cluster.listed_fragments <= 6 * blobs * 3 / 2);
}

TEST_CASE("large cluster: a small placement group costs small pages", "[scale]") {
  LargeCluster cluster(LargeCluster::kPlacementGroups, 100, 1);
  Comparison comparison;
  comparison.Seek(100);
  CHECK(comparison.NextIn(cluster.context, 100)->blobs == 100);
  CHECK(comparison.HasFinished(100));
  CHECK(cluster.listed_fragments < 2 * DataNodes::kMaxFragments);
}

TEST_CASE("large cluster: the loss scan reads only the groups of a dead disk", "[scale]") {
  LargeCluster cluster(LargeCluster::kPlacementGroups, 10, 1);
  cluster.context.concurrent = GENERATE(false, true);
  const NodeId dead = LargeCluster::Holder(200, 0);
  const NodeId other = LargeCluster::Holder(200, 1);
  cluster.SetDown(dead);
  LossScan scan({.nodes = {dead}});
  const BlobId weak = LargeCluster::Blob(200, 5);
  for (const uint32_t slot : {4, 5})
    cluster.missing.insert({LargeCluster::Holder(200, slot), weak});
  const size_t groups = cluster.GroupsOf(dead);
  REQUIRE(groups < LargeCluster::kPlacementGroups / 39);
  CHECK(StepsToFinish(scan, cluster).value() <= static_cast<int>(groups / 8 + 2));
  CHECK(cluster.listed_blobs == groups * cluster.blobs);
  CHECK(StepsToFinish(scan, cluster).value() == 1);

  cluster.SetDown(other);
  CHECK(absl::IsFailedPrecondition(StepsToFinish(scan, cluster).status()));
  cluster.missing.clear();
  CHECK(StepsToFinish(scan, cluster).ok());
  const auto is_shared = [&](const pb::PlacementGroup& group) {
    return std::ranges::count(group.node_ids(), dead) +
               std::ranges::count(group.node_ids(), other) ==
           2;
  };
  const size_t shared = std::ranges::count_if(cluster.state->map().placement_groups(), is_shared);
  const uint64_t repeated = cluster.listed_blobs / cluster.blobs - groups;
  CHECK(repeated == shared + 1);  // and the page that failed
}

// The dead disk may have had a slot there before.
TEST_CASE("large cluster: the loss scan finds a lost blob in another group", "[scale]") {
  LargeCluster cluster(LargeCluster::kPlacementGroups, 10, 1);
  constexpr uint32_t kGroup = 201;
  const NodeId dead = LargeCluster::Holder(200, 0);
  REQUIRE(std::ranges::count(cluster.state->map().placement_groups(kGroup - 1).node_ids(), dead) ==
          0);
  cluster.SetDown(dead);
  LossScan scan({.nodes = {dead}, .accepted_blobs = 0});
  if (GENERATE(false, true)) REQUIRE(StepsToFinish(scan, cluster).ok());  // it is lost afterwards
  const BlobId lost = LargeCluster::Blob(kGroup, 5);
  std::set<NodeId> holders;
  for (const uint32_t slot : {0, 1, 2, 3}) holders.insert(LargeCluster::Holder(kGroup, slot));
  for (const NodeId node : holders) cluster.missing.insert({node, lost});
  SECTION("it is queued for repair") { cluster.queued_repairs[lost] = 0b1111; }
  SECTION("its nodes have lost fragments since they were reconciled") {
    cluster.unreconciled = holders;
  }
  SECTION("some of both") {
    cluster.queued_repairs[lost] = 0b0011;
    cluster.unreconciled = {LargeCluster::Holder(kGroup, 2), LargeCluster::Holder(kGroup, 3)};
  }
  SECTION("its nodes are down") {
    for (const NodeId node : holders) cluster.SetDown(node);
  }
  CHECK(absl::IsFailedPrecondition(StepsToFinish(scan, cluster).status()));
  CHECK(scan.UnreadableBlobs() > 0);
  CHECK(cluster.listed_blobs / cluster.blobs < LargeCluster::kPlacementGroups / 16);
}

TEST_CASE("large cluster: status asks all groups before it counts the queue of any", "[scale]") {
  LargeCluster cluster(LargeCluster::kPlacementGroups, 0, 64);
  std::vector<GroupId> asked;
  FakeMetadata groups([&](GroupId group, const pb::Operation&, pb::OperationResult& result) {
    asked.push_back(group);
    if (group == 2) result.mutable_repairs()->add_repairs()->set_blob_length(100);
    return group < 10 ? absl::OkStatus() : absl::UnavailableError("no leader");
  });
  const RepairBacklog backlog =
      CountRepairs(cluster.context.signal, groups, *cluster.state).value();
  CHECK(backlog.blobs == 1);
  CHECK(backlog.uncounted.size() == 55);
  REQUIRE(asked.size() == 65);
  CHECK(asked[62] == 64);
  CHECK(asked[64] == 2);
}

TEST_CASE("jobs share one connection to a data node, until it is removed", "[scale]") {
  LargeCluster cluster(1, 0, 1);
  std::vector<std::weak_ptr<FakeDataNode>> connections;
  cluster.connect = ShareConnections([&](const pb::DataNode&) {
    const auto node = std::make_shared<FakeDataNode>();
    connections.push_back(node);
    return node;
  });
  std::vector<DataNodes> jobs(4);
  for (DataNodes& nodes : jobs) CHECK(nodes.Status(cluster.context, {1}).size() == 1);
  REQUIRE(connections.size() == 1);
  cluster.state->mutable_map()->mutable_data_nodes(0)->set_status(pb::NODE_GONE);
  for (DataNodes& nodes : jobs) nodes.Status(cluster.context, {2});
  CHECK(connections.front().expired());
}

}  // namespace
}  // namespace openefs::control
