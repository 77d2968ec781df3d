#include <catch2/catch.hpp>

#include "absl/strings/match.h"
#include "control/repair/jobs.h"
#include "tests/control/fakes.h"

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
  int windows_asked = 0;
  pb::GrantsResult::Grant grant;  // what the leader says of windows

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
      repair->set_blob_length(4096);
      repair->set_missing_mask(entry.missing);
    }
  }

  absl::Status operator()(GroupId, const pb::Operation& op, pb::OperationResult& result) {
    if (op.has_list_repairs()) List(op.list_repairs(), result.mutable_repairs());
    windows_asked += op.has_share_throughput();
    if (op.has_share_throughput()) *result.mutable_grants()->add_grants() = grant;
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
  for (uint64_t i = 1; i <= 50; ++i) queue.Add(i, i % 2 == 0 ? 0b001 : 0b010);
  JobFixture fixture(MakeRepairJob(), Cluster({kUp, kUp, kUp}), std::ref(queue));
  fixture.blobs.hanging = 0b001;
  CHECK(*fixture.Run() == RoundEnd::kMore);  // waits for the first
  const size_t given = fixture.blobs.held.size();
  REQUIRE(given == 17);  // the first window, of 2 MiB
  fixture.clock.AdvanceMs(5'000);
  CHECK(*fixture.Run() == RoundEnd::kMore);
  CHECK(queue.entries.size() == 25);
  CHECK(fixture.blobs.held.size() == given);  // no more is given to it
  fixture.blobs.hanging = 0;
  for (auto& done : fixture.blobs.held) done(0b001);
  fixture.clock.AdvanceMs(5'000);
  CHECK(*fixture.Run() == RoundEnd::kDone);
  CHECK(queue.entries.empty());
}

TEST_CASE(
    "repair: many blobs are rebuilt at once, fewer beside clients, one while those are late") {
  const auto [window, flood_window, at_once] =
      GENERATE(table<uint32_t, double, size_t>({{0, 0, 1'009}, {1, 0, 17}, {16, 0.1, 1}}));
  Queue queue;
  queue.grant.set_window(window);
  queue.grant.set_flood_window(flood_window);
  for (uint64_t i = 1; i <= 2'000; ++i) queue.Add(i, 1);
  JobFixture fixture(MakeRepairJob(), Cluster({kUp}), std::ref(queue));
  fixture.blobs.answers = 0;
  for (int round = 0; round < 19; ++round) {  // less than it takes to hang
    REQUIRE(*fixture.Run() == RoundEnd::kMore);
    fixture.clock.AdvanceMs(100);
  }
  CHECK(fixture.blobs.held.size() == at_once);
}

TEST_CASE("repair: with nothing to do it takes no window from clients") {
  Queue queue;
  if (GENERATE(false, true)) queue.Add(1, 0b10);
  JobFixture fixture(MakeRepairJob(), Cluster({kUp, kDown}), std::ref(queue));
  CHECK(*fixture.Run() == RoundEnd::kIdle);
  CHECK(queue.windows_asked == 0);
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
