#include <catch2/catch.hpp>

#include "common/limits.h"
#include "control/cluster/repair/jobs.h"
#include "tests/control/support/fakes.h"

namespace openefs::control {
namespace {

constexpr auto kUp = pb::NODE_UP;
constexpr auto kDown = pb::NODE_DOWN;

// The collection queues of some groups.
struct Queues {
  std::map<GroupId, std::map<std::string, BlobId>> blobs;
  absl::Status finish_error;

  absl::Status operator()(GroupId group, const pb::Operation& op, pb::OperationResult& result) {
    if (op.has_list_collectable()) {
      auto* list = result.mutable_collectable();
      for (const auto& [key, id] : blobs[group]) {
        if (list->blobs_size() == static_cast<int>(op.list_collectable().limit())) break;
        if (key <= op.list_collectable().after()) continue;
        auto* blob = list->add_blobs();
        blob->set_key(key);
        *blob->mutable_id() = ToProto(id);
      }
    }
    if (op.has_finish_collect()) {
      if (!finish_error.ok()) return finish_error;
      for (const std::string& key : op.finish_collect().keys()) blobs[group].erase(key);
    }
    return absl::OkStatus();
  }
};

std::string KeyOf(int i) { return std::to_string(100'000 + i); }

// Placement group 1 on nodes 1 and 2, placement group 2 on nodes 2 and 3.
std::shared_ptr<pb::ClusterState> TwoGroups(const std::vector<pb::NodeStatus>& nodes) {
  auto state = Cluster(nodes);
  pb::PlacementGroup* first = state->mutable_map()->mutable_placement_groups(0);
  first->mutable_node_ids()->RemoveLast();
  pb::PlacementGroup* second = state->mutable_map()->add_placement_groups();
  *second = *first;
  second->set_id(2);
  // Every fake node has one fragment of everything: the one with its number.
  second->clear_node_ids();
  for (const uint32_t node : {0, 2, 3}) second->add_node_ids(node);
  return state;
}

}  // namespace

TEST_CASE("collect: blobs are deleted, then forgotten, in every group") {
  Queues queues;
  queues.blobs[1] = {{"a", BlobId::Make(1, 5, 1)}, {"b", BlobId::Make(1, 5, 2)}};
  queues.blobs[3] = {{"c", BlobId::Make(1, 5, 3)}};
  JobFixture fixture(MakeCollectJob(), Cluster({kUp, kUp}, {1, 3}), std::ref(queues));
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(fixture.nodes[1]->deleted.size() == 3);
  CHECK(fixture.nodes[2]->deleted.size() == 3);
  CHECK(queues.blobs[1].empty());
  CHECK(queues.blobs[3].empty());
  CHECK(fixture.items.Value() == 3);
  CHECK(*fixture.Run() == RoundEnd::kIdle);
}

TEST_CASE("collect: what the last file system held goes after it") {
  Queues queues;
  queues.blobs[kFirstNamespaceGroup] = {{"a", BlobId::Make(1, 5, 1)}};
  JobFixture fixture(MakeCollectJob(), Cluster({kUp, kUp}, {}), std::ref(queues));
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(fixture.nodes[1]->deleted.size() == 1);
}

TEST_CASE("collect: a node that is down costs the others nothing") {
  Queues queues;
  for (int i = 0; i < 2'500; ++i) queues.blobs[1][KeyOf(i)] = BlobId::Make(1, 5, i);
  JobFixture fixture(MakeCollectJob(), Cluster({kUp, kDown, kUp, kUp, kUp, kUp}), std::ref(queues));
  CHECK(*fixture.Run() == RoundEnd::kMore);
  CHECK(*fixture.Run() == RoundEnd::kMore);
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(queues.blobs[1].empty());
  CHECK(fixture.nodes[1]->deleted.size() == 2'500);
  CHECK(fixture.nodes[2]->deleted.empty());
}

TEST_CASE("collect: young or readable blobs stay queued for a node that is down") {
  const bool is_young = GENERATE(true, false);
  std::vector<pb::NodeStatus> nodes(is_young ? 6 : 3, kUp);
  nodes[1] = kDown;
  Queues queues;
  JobFixture fixture(MakeCollectJob(), Cluster(nodes), std::ref(queues));
  const uint64_t created_ms = is_young ? fixture.clock.WallMs() : 5;
  for (int i = 0; i < 1'500; ++i) queues.blobs[1][KeyOf(i)] = BlobId::Make(1, created_ms, i);
  const auto run_until_idle = [&fixture] {
    for (int rounds = 0; fixture.Run().value() != RoundEnd::kIdle; ++rounds) REQUIRE(rounds < 3);
  };
  run_until_idle();
  queues.blobs[1][KeyOf(1'500)] = BlobId::Make(1, created_ms, 1'500);
  run_until_idle();
  CHECK(fixture.nodes[1]->deleted.size() == 1'501);  // each of them once
  SECTION("it returns") {
    nodes[1] = kUp;
    fixture.context.cluster = Cluster(nodes);
    run_until_idle();
    CHECK(fixture.nodes[2]->deleted.size() == 1'501);
    CHECK(queues.blobs[1].empty());
  }
  SECTION("it stays away, and is removed") {
    fixture.clock.AdvanceMs(kBlobOrphanMs + 1);
    run_until_idle();
    CHECK(queues.blobs[1].empty() == is_young);
    nodes[1] = pb::NODE_GONE;
    fixture.context.cluster = Cluster(nodes);
    run_until_idle();
    CHECK(queues.blobs[1].empty());
  }
}

TEST_CASE("collect: a node that hangs keeps blobs of its own placement groups only") {
  Queues queues;
  for (int i = 0; i < 1'500; ++i) queues.blobs[1][KeyOf(i)] = BlobId::Make(1, 5, i);
  queues.blobs[1][KeyOf(1'500)] = BlobId::Make(2, 5, 1);
  JobFixture fixture(MakeCollectJob(), TwoGroups({kUp, kUp, kUp}), std::ref(queues));
  SECTION("it never answers") { fixture.nodes[1]->silent = true; }
  SECTION("it refuses") { fixture.nodes[1]->error = absl::UnavailableError("restarting"); }
  CHECK(*fixture.Run() == RoundEnd::kMore);
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(queues.blobs[1].size() == 1'500);
  CHECK(fixture.nodes[3]->deleted.size() == 1);
  CHECK(*fixture.Run() == RoundEnd::kMore);
  CHECK(absl::IsUnavailable(fixture.Run().status()));  // nothing but what fails
  fixture.nodes[1]->silent = false;
  fixture.nodes[1]->error = absl::OkStatus();
  fixture.clock.AdvanceMs(60'000);
  CHECK(*fixture.Run() == RoundEnd::kMore);
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(queues.blobs[1].empty());
}

TEST_CASE("collect: a node that is busy for a moment is soon asked again") {
  Queues queues;
  queues.blobs[1] = {{"a", BlobId::Make(1, 5, 1)}};
  JobFixture fixture(MakeCollectJob(), Cluster({kUp, kUp, kUp}), std::ref(queues));
  fixture.nodes[1]->error = absl::UnavailableError("data node busy");
  CHECK(absl::IsUnavailable(fixture.Run().status()));
  fixture.nodes[1]->error = absl::OkStatus();
  fixture.clock.AdvanceMs(1'000);
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(queues.blobs[1].empty());
}

TEST_CASE("collect: what could not be forgotten is deleted again") {
  Queues queues;
  queues.blobs[1] = {{"a", BlobId::Make(1, 5, 1)}};
  queues.finish_error = absl::UnknownError("leader died");
  JobFixture fixture(MakeCollectJob(), Cluster({kUp}), std::ref(queues));
  CHECK(absl::IsUnknown(fixture.Run().status()));
  CHECK(fixture.items.Value() == 0);
  queues.finish_error = absl::OkStatus();
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(fixture.nodes[1]->deleted.size() == 2);
  CHECK(queues.blobs[1].empty());
}

TEST_CASE("collect: with all nodes down nothing is forgotten") {
  Queues queues;
  queues.blobs[1] = {{"a", BlobId::Make(1, 5, 1)}};
  JobFixture fixture(MakeCollectJob(), Cluster({kDown, kDown}), std::ref(queues));
  CHECK(absl::IsUnavailable(fixture.Run().status()));
  CHECK(queues.blobs[1].size() == 1);
}

TEST_CASE("collect: a place on its way is cleared on both nodes") {
  Queues queues;
  queues.blobs[1] = {{"a", BlobId::Make(1, 5, 1)}};
  const auto cluster = Cluster({kUp, kUp});
  pb::PlacementGroup* group = cluster->mutable_map()->mutable_placement_groups(0);
  group->mutable_node_ids()->RemoveLast();
  group->mutable_move()->set_place(0);
  group->mutable_move()->set_from(1);
  group->mutable_move()->set_to(2);
  JobFixture fixture(MakeCollectJob(), cluster, std::ref(queues));
  fixture.nodes[2]->fragment = 0;
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(fixture.nodes[1]->deleted.size() == 1);
  CHECK(fixture.nodes[2]->deleted.size() == 1);
}

}  // namespace openefs::control
