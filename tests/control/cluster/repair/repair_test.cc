#include <catch2/catch.hpp>

#include "absl/strings/match.h"
#include "control/cluster/repair/jobs.h"
#include "tests/control/support/fakes.h"

namespace openefs::control {
namespace {

constexpr auto kUp = pb::NODE_UP;
constexpr auto kDown = pb::NODE_DOWN;

void AppendBig(uint64_t value, int bytes, std::string* out) {
  for (int i = bytes - 1; i >= 0; --i) out->push_back(static_cast<char>(value >> (8 * i)));
}

// The repair queue of a group, in the metadata's order: by what is missing, then by blob.
struct Queue {
  struct Entry {
    BlobId id;
    uint32_t missing = 0;
  };
  std::map<std::string, Entry> entries;
  int lists = 0;
  uint32_t blob_length = 4096;

  void Add(BlobId id, uint32_t missing) {
    std::string key = "queue";
    AppendBig(missing, 4, &key);
    AppendBig(id.high, 8, &key);
    AppendBig(id.low, 8, &key);
    entries[key] = {id, missing};
  }
  void Add(uint64_t random, uint32_t missing) { Add(BlobId::Make(1, 5, random), missing); }

  // What is missing, by the random part of the blob.
  std::map<uint64_t, uint32_t> Missing() const {
    std::map<uint64_t, uint32_t> missing;
    for (const auto& [key, entry] : entries) missing[entry.id.low] = entry.missing;
    return missing;
  }

  void List(const pb::ListRepairs& list, pb::RepairsResult* result) {
    ++lists;
    for (const auto& [key, entry] : entries) {
      if (result->repairs_size() == static_cast<int>(list.limit())) break;
      const bool behind = key > list.after() && !absl::StartsWith(key, list.after());
      if (!list.after().empty() && !behind) continue;
      auto* repair = result->add_repairs();
      repair->set_key(key);
      *repair->mutable_id() = ToProto(entry.id);
      repair->set_blob_length(blob_length);
      repair->set_missing_mask(entry.missing);
    }
  }

  absl::Status operator()(GroupId, const pb::Operation& op, pb::OperationResult& result) {
    if (op.has_list_repairs()) List(op.list_repairs(), result.mutable_repairs());
    if (op.has_finish_repair()) {
      const auto found = entries.find(op.finish_repair().key());
      if (found == entries.end()) return absl::OkStatus();
      const Entry entry = found->second;
      entries.erase(found);
      const uint32_t left = entry.missing & ~op.finish_repair().repaired_mask();
      if (left != 0) Add(entry.id, left);
    }
    return absl::OkStatus();
  }
};

using Missing = std::map<uint64_t, uint32_t>;

}  // namespace

TEST_CASE("repair: fragments whose nodes are up are rebuilt, the others wait") {
  Queue queue;
  queue.Add(1, 0b001);
  queue.Add(2, 0b010);
  queue.Add(3, 0b011);
  JobFixture fixture(MakeRepairJob(), Cluster({kUp, kDown, kUp}), std::ref(queue));
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(queue.Missing() == Missing{{2, 0b010}, {3, 0b010}});
  CHECK(*fixture.Run() == RoundEnd::kIdle);
  fixture.context.cluster = Cluster({kUp, kUp, kUp});
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(queue.entries.empty());
  CHECK(fixture.items.Value() == 4);
}

TEST_CASE("repair: what has least redundancy left comes first, also by nodes that are down") {
  Queue queue;
  queue.Add(BlobId::Make(1, 5, 1), 0b000001);
  queue.Add(BlobId::Make(1, 5, 2), 0b000110);
  queue.Add(BlobId::Make(1, 5, 3), 0b000111);
  queue.Add(BlobId::Make(2, 5, 4), 0b000001);  // two of its nodes are down besides
  const auto cluster = Cluster({kUp, kUp, kUp, kUp, kUp, kUp});
  pb::PlacementGroup* second = cluster->mutable_map()->add_placement_groups();
  *second = cluster->map().placement_groups(0);
  second->set_id(2);
  for (const uint32_t id : {7, 8}) {
    pb::DataNode* node = cluster->mutable_map()->add_data_nodes();
    node->set_node_id(id);
    node->set_status(kDown);
    second->set_node_ids(static_cast<int>(id) - 3, id);
  }
  JobFixture fixture(MakeRepairJob(), cluster, std::ref(queue));
  CHECK(*fixture.Run() == RoundEnd::kDone);
  std::vector<uint64_t> order;
  for (const auto& [id, mask] : fixture.blobs.repaired) order.push_back(id.low);
  CHECK(order == std::vector<uint64_t>{4, 3, 2, 1});
}

TEST_CASE("repair: what is rebuilt in part stays queued for the rest") {
  Queue queue;
  queue.Add(1, 0b110);
  JobFixture fixture(MakeRepairJob(), Cluster({kUp, kUp, kUp}), std::ref(queue));
  fixture.blobs.repairable = 0b010;
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(queue.Missing() == Missing{{1, 0b100}});
  fixture.blobs.repairable = 0;
  CHECK(fixture.Run().ok());
  CHECK(queue.entries.size() == 1);
}

TEST_CASE("repair: blobs that cannot be rebuilt do not hold up the others, and are tried again") {
  Queue queue;
  for (uint64_t i = 1; i <= 2'000; ++i) queue.Add(i, 1);
  JobFixture fixture(MakeRepairJob(), Cluster({kUp}), std::ref(queue));
  fixture.blobs.repair_error = absl::DataLossError("fewer than k are left");
  CHECK(fixture.Run().ok());
  CHECK(fixture.blobs.repaired.size() == 2'000);
  CHECK(queue.entries.size() == 2'000);
  CHECK(*fixture.Run() == RoundEnd::kIdle);  // not again at once
  fixture.blobs.repair_error = absl::OkStatus();
  fixture.clock.AdvanceMs(60'000);
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(queue.entries.empty());
}

TEST_CASE("repair: a node that never answers holds up its own fragments only") {
  Queue queue;
  for (uint64_t i = 1; i <= 100; ++i) queue.Add(i, i % 2 == 0 ? 0b001 : 0b010);
  JobFixture fixture(MakeRepairJob(), Cluster({kUp, kUp, kUp}), std::ref(queue));
  fixture.blobs.hanging = 0b001;
  CHECK(*fixture.Run() == RoundEnd::kMore);  // waits for the first
  const size_t given = fixture.blobs.held.size();
  REQUIRE(given == 32);  // 2 MiB
  fixture.clock.AdvanceMs(5'000);
  CHECK(*fixture.Run() == RoundEnd::kMore);
  CHECK(queue.entries.size() == 50);
  CHECK(fixture.blobs.held.size() == given);  // no more is given to it
  fixture.blobs.hanging = 0;
  for (auto& done : fixture.blobs.held) done(0b001);
  fixture.clock.AdvanceMs(5'000);
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(queue.entries.empty());
}

TEST_CASE("repair: each target node has 2 MiB in flight") {
  const auto [nodes, targets, blobs] =
      GENERATE(table<size_t, uint64_t, size_t>({{3, 1, 2}, {3, 2, 4}, {6, 1, 6}, {6, 5, 30}}));
  Queue queue;
  queue.blob_length = 1 << 20;
  for (uint64_t i = 0; i < 100; ++i) queue.Add(i, 1 << i % targets);
  JobFixture fixture(MakeRepairJob(), Cluster(std::vector(nodes, kUp)), std::ref(queue));
  fixture.blobs.answers = 0;
  REQUIRE(*fixture.Run() == RoundEnd::kMore);
  REQUIRE(fixture.blobs.held.size() == blobs);
  fixture.blobs.held[0](1);
  REQUIRE(*fixture.Run() == RoundEnd::kMore);
  CHECK(fixture.blobs.held.size() == blobs + 1);
}

TEST_CASE("repair: a move has 1 MiB in flight, unless it replaces a dead node") {
  const pb::NodeStatus source = GENERATE(kUp, kDown);
  const auto cluster = Cluster({source, kUp, kUp, kUp});
  pb::PlacementGroup* group = cluster->mutable_map()->mutable_placement_groups(0);
  group->mutable_node_ids()->RemoveLast();
  group->mutable_move()->set_from(1);
  group->mutable_move()->set_to(4);
  group->mutable_move()->set_step(pb::PlaceMove::COPYING);
  Queue queue;
  queue.blob_length = 1 << 20;
  for (uint64_t i = 0; i < 10; ++i) queue.Add(i, 1);
  JobFixture fixture(MakeRepairJob(), cluster, std::ref(queue));
  fixture.blobs.answers = 0;
  REQUIRE(*fixture.Run() == RoundEnd::kMore);
  CHECK(fixture.blobs.held.size() == (source == kUp ? 1 : 2));
}

TEST_CASE("repair: partitions are even and cover every blob once") {
  Queue queue;
  for (uint64_t i = 0; i < 300; ++i) queue.Add(i, 1 << i % 6);
  for (uint32_t index = 0; index < 3; ++index) {
    JobFixture worker(MakeRepairJob(), Cluster(std::vector(6, kUp)), std::ref(queue));
    worker.context.partition = {index, 3};
    while (*worker.Run() == RoundEnd::kMore) continue;
    CHECK(worker.blobs.repaired.size() == 100);
  }
  CHECK(queue.entries.empty());
}

TEST_CASE("repair: blobs that two nodes lack are divided between their workers") {
  const auto cluster = Cluster({kUp, kUp, kUp});
  Queue queue;
  for (uint16_t id = 2; id < 102; ++id) {
    pb::PlacementGroup* group = cluster->mutable_map()->add_placement_groups();
    (*group = cluster->map().placement_groups(0)).set_id(id);
    if (id % 2 == 0) group->mutable_node_ids()->SwapElements(0, 1);
    queue.Add(BlobId::Make(id, 5, id), 0b011);
  }
  JobFixture worker(MakeRepairJob(), cluster, std::ref(queue));
  worker.context.partition = {0, 2};
  while (*worker.Run() == RoundEnd::kMore) continue;
  CHECK(queue.entries.size() == Approx(50).margin(15));
}

TEST_CASE("repair: a worker that gets nothing done loses its nodes to the next") {
  Queue queue;
  for (uint64_t i = 0; i < 3; ++i) queue.Add(i, 1 << i);
  JobFixture worker(MakeRepairJob(), Cluster({kUp, kUp, kUp}), std::ref(queue));
  worker.context.partition = {1, 3};
  for (const size_t left : {2, 1, 0}) {
    REQUIRE(worker.Run().ok());
    CHECK(queue.entries.size() == left);
    worker.clock.AdvanceMs(60'000);
  }
}

TEST_CASE("repair: only a long backlog for several nodes that are up needs workers") {
  const auto [blobs, second, needed] = GENERATE(table<uint64_t, pb::NodeStatus, bool>(
      {{400, kUp, true}, {400, kDown, false}, {20, kUp, false}}));
  Queue queue;
  for (uint64_t i = 0; i < blobs; ++i) queue.Add(i, 1 << i % 2);
  JobFixture fixture(MakeRepairJob(), Cluster({kUp, second, kUp}), std::ref(queue));
  REQUIRE(fixture.Run().ok());
  CHECK(fixture.job->NeedsWorkers() == needed);
  while (*fixture.Run() != RoundEnd::kIdle) continue;
  CHECK_FALSE(fixture.job->NeedsWorkers());
}

TEST_CASE("repair: an answer from long ago takes no blob off the queue") {
  Queue queue;
  queue.Add(1, 1);
  JobFixture fixture(MakeRepairJob(), Cluster({kUp}), std::ref(queue));
  fixture.blobs.answers = 0;
  REQUIRE(*fixture.Run() == RoundEnd::kMore);
  fixture.blobs.held[0](1);
  fixture.clock.AdvanceMs(3'600'000);
  REQUIRE(fixture.Run().ok());
  CHECK(queue.entries.size() == 1);
  CHECK(fixture.blobs.held.size() == 2);
}

TEST_CASE("repair: a long queue that waits for a node costs two questions") {
  Queue queue;
  for (uint64_t i = 0; i < 10'000; ++i) queue.Add(i, 0b10);
  queue.Add(10'000, 0b100);
  JobFixture fixture(MakeRepairJob(), Cluster({kUp, kDown, kUp}), std::ref(queue));
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(fixture.blobs.repaired.size() == 1);
  CHECK(queue.lists <= 4);
}

}  // namespace openefs::control
