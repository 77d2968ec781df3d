// When slow fetches are hedged, in virtual time; and reads of real nodes that are busy or hang.
#include "datastore/client/node_loads.h"

#include <catch2/catch.hpp>
#include <chrono>
#include <deque>
#include <thread>

#include "datastore/client/operation.h"
#include "tests/common/wait.h"
#include "tests/datastore/test_cluster.h"
#include "tests/disk/memory_file_system.h"

namespace openefs::datastore {
namespace {

constexpr int64_t kLeastHedgeMs = 200;

// Node n holds place n.
PlacementGroup SixNodes() {
  static const CodeSpec* const spec = FindCode(pb::RS_3_3);
  PlacementGroup group;
  group.spec = spec;
  for (NodeId node = 0; node < 6; ++node) {
    GroupMember& member = group.members.emplace_back();
    member.node_id = node;
    member.status = pb::NODE_UP;
  }
  return group;
}

// Delivers one node's answers only when the test lets it.
class PacedNode final : public DataNodeClient {
 public:
  void Put(FragmentId, BufferList, const Requester&,
           absl::AnyInvocable<void(absl::Status)> done) override {
    Hold([done = std::move(done)]() mutable { done(absl::OkStatus()); });
  }
  void Get(FragmentId, uint32_t, uint32_t length, const Requester&,
           absl::AnyInvocable<void(absl::StatusOr<Buffer>)> done) override {
    Hold([this, length, done = std::move(done)]() mutable {
      if (refuses_gets) return done(absl::AbortedError("busy"));
      done(Buffer::FromString(std::string(length, 'x')));
    });
  }
  void Delete(std::vector<FragmentId>, absl::AnyInvocable<void(absl::Status)> done) override {
    done(absl::OkStatus());
  }
  void List(pb::ListFragmentsRequest,
            absl::AnyInvocable<void(absl::StatusOr<pb::ListFragmentsResponse>)>) override {}
  void Status(absl::AnyInvocable<void(absl::StatusOr<pb::DataNodeStatus>)>) override {}

  bool AnswerOne() {
    absl::AnyInvocable<void()> answer;
    {
      const MutexLock lock(mu_);
      if (held_.empty()) return false;
      answer = std::move(held_.front());
      held_.pop_front();
    }
    answer();
    return true;
  }

  std::atomic<int> calls = 0;
  std::atomic<bool> refuses_gets = false;

 private:
  void Hold(absl::AnyInvocable<void()> answer) {
    ++calls;
    const MutexLock lock(mu_);
    held_.push_back(std::move(answer));
  }

  Mutex mu_;
  std::deque<absl::AnyInvocable<void()>> held_ ABSL_GUARDED_BY(mu_);
};

using PacedNodes = std::array<std::shared_ptr<PacedNode>, 6>;

std::unique_ptr<BlobClient> ConnectToNew(PacedNodes& nodes) {
  auto map = std::make_shared<pb::ClusterMap>();
  pb::PlacementGroup& placed = *map->add_placement_groups();
  placed.set_id(1);
  placed.set_code(pb::RS_3_3);
  for (NodeId id = 1; id <= nodes.size(); ++id) {
    nodes.at(id - 1) = std::make_shared<PacedNode>();
    pb::DataNode& node = *map->add_data_nodes();
    node.set_node_id(id);
    node.set_az(std::to_string(id % 3));
    node.set_store_id(std::to_string(id));
    node.set_status(pb::NODE_UP);
    placed.add_node_ids(id);
  }
  // The same nodes in the other order, so that all of them hold data fragments.
  pb::PlacementGroup& reversed = *map->add_placement_groups() = map->placement_groups(0);
  reversed.set_id(2);
  std::ranges::reverse(*reversed.mutable_node_ids());
  auto client = MakeBlobClient(
      [&nodes](const pb::DataNode& node) { return nodes.at(node.node_id() - 1); },
      {.patience_ms = 300'000, .crowd_patience_ms = 500, .hedge_ms = 100}, SystemClock::Get());
  client->SetClusterMap(map);
  return client;
}

}  // namespace

TEST_CASE("no fetch is hedged while all nodes are as slow") {
  const PlacementGroup group = SixNodes();
  NodeLoads loads(kLeastHedgeMs);
  const bool have_answered = GENERATE(false, true);
  for (NodeId node = 0; node < 6; ++node) {
    loads.OnGetSent(node, 0);
    if (have_answered && node != 0) loads.OnGetEnded(node, 0, true, 900);
  }
  for (const int64_t now_ms : {1'000, 1'500}) {
    CHECK(loads.WaitBeforeHedge(group, 0, 0, now_ms) > 0);
    CHECK(loads.StalledPlaces(group, now_ms) == 0);
  }
  CHECK(loads.AreOthersOverloaded(group, 0, 5'000) == !have_answered);
}

TEST_CASE("hedges of late fetches add a tenth to the fetches, beyond a burst") {
  constexpr int kFetches = 3'000;
  const PlacementGroup group = SixNodes();
  NodeLoads loads(kLeastHedgeMs);
  int extra = 0;
  for (int i = 0; i < kFetches; ++i) {
    const int64_t sent_ms = int64_t{i} * 300;
    loads.OnGetSent(0, sent_ms);
    if (loads.WaitBeforeHedge(group, 0, sent_ms, sent_ms + kLeastHedgeMs) == 0) extra += 3;
    loads.OnGetEnded(0, sent_ms, true, sent_ms + 250);
  }
  CHECK(extra >= kFetches / 10);
  CHECK(extra <= kFetches / 10 + NodeLoads::kBurstOfExtraFetches);
}

TEST_CASE("up to three hung nodes are bypassed outside the budget, until they answer") {
  const PlacementGroup group = SixNodes();
  NodeLoads loads(kLeastHedgeMs);
  const NodeId hung = GENERATE(1, 2, 3);
  for (NodeId node = 0; node < hung; ++node) loads.OnGetSent(node, 0);
  CHECK(loads.StalledPlaces(group, kLeastHedgeMs) == 0);
  CHECK(loads.StalledPlaces(group, 2 * kLeastHedgeMs) == (1U << hung) - 1);
  int hedged = 0;
  for (int i = 0; i < 1'000; ++i) hedged += loads.WaitBeforeHedge(group, 0, 500, 700) == 0 ? 1 : 0;
  CHECK(hedged == 1'000);
  for (NodeId node = 0; node < hung; ++node) loads.OnGetEnded(node, 0, true, 5'000);
  CHECK(loads.StalledPlaces(group, 5'000) == 0);
}

TEST_CASE("reads do not queue up at a node that hangs") {
  TestCluster cluster({.client = {.patience_ms = 300'000, .hedge_ms = 50}});
  const std::string bytes = TestBytes(300'000, 1);
  const WrittenBlob blob = cluster.Write(bytes).value();
  cluster.AwaitDurable(blob.id, 0b111'111);
  cluster.way(0).Hang();
  REQUIRE(cluster.Read(blob, 0, 10).value() == bytes.substr(0, 10));
  CHECK(Eventually([&] {
    const int before = cluster.way(0).gets();
    for (int i = 0; i < 5; ++i) REQUIRE(cluster.Read(blob, 0, 10).value() == bytes.substr(0, 10));
    return cluster.way(0).gets() == before;
  }));
  cluster.way(0).Release();
  const int before = cluster.way(0).gets();
  CHECK(cluster.Read(blob).value() == bytes);
  CHECK(cluster.way(0).gets() == before + 1);
}

TEST_CASE("a crowd at busy nodes is served, and its calls are not multiplied") {
  constexpr int kOperations = 4 * kCrowd;
  constexpr uint32_t kBlobBytes = 300'000;
  const bool reads = GENERATE(true, false);
  PacedNodes nodes;
  std::atomic<int> served = 0;
  std::atomic<int> ended = 0;
  const auto count = [&](const auto& result) {
    served += result.ok() ? 1 : 0;
    ++ended;
  };
  const auto client = ConnectToNew(nodes);
  for (int i = 0; i < kOperations; ++i) {
    if (reads) client->Read({BlobId::Make(1 + i % 2, 1, i), kBlobBytes, 0, kBlobBytes}, count);
    if (!reads) client->Write({Buffer::Copy("bytes")}, {}, count);
  }
  for (bool has_more = true; has_more || ended < kOperations;) {
    has_more = false;
    for (const auto& node : nodes) has_more |= node->AnswerOne();
    std::this_thread::sleep_for(std::chrono::milliseconds(reads ? 30 : 15));
  }
  int calls = 0;
  for (const auto& node : nodes) calls += node->calls;
  CHECK(served == kOperations);
  CHECK(calls == kOperations * (reads ? 3 : 6));
}

TEST_CASE("a read that one of many overloaded nodes refuses is not rebuilt from the others") {
  constexpr uint32_t kBlobBytes = 300'000;
  PacedNodes nodes;
  std::atomic<int> refused = 0;
  const auto client = ConnectToNew(nodes);
  for (const uint32_t group : {1, 2}) {
    client->Read({BlobId::Make(group, 1, 1), kBlobBytes, 0, kBlobBytes}, [&](const auto& bytes) {
      refused += absl::IsUnavailable(bytes.status()) ? 1 : 0;
    });
  }
  std::this_thread::sleep_for(std::chrono::milliseconds(1'200));
  nodes[0]->refuses_gets = true;
  REQUIRE(nodes[0]->AnswerOne());
  int calls = 0;
  for (const auto& node : nodes) {
    while (node->AnswerOne()) continue;
    calls += node->calls;
  }
  CHECK(calls == 6);
  CHECK(Eventually([&] { return refused == 1; }));
}

TEST_CASE("a data node does not read for a caller that has waited too long") {
  // Six seconds pass between any two looks at it.
  class RacingClock final : public Clock {
   public:
    int64_t WallNs() const override { return 0; }
    int64_t MonotonicNs() const override { return now_ns_ += 6'000'000'000; }

   private:
    mutable std::atomic<int64_t> now_ns_ = 0;
  };
  const TestDirectory directory;
  MemoryFileSystem files;  // of which nothing is cached
  const RacingClock clock;
  LocalDataNodeOptions options = NodeOptions(directory.path(), &files);
  options.clock = &clock;
  const auto node = OpenNode(options);
  REQUIRE(Put(*node, Fragment(1), "bytes").ok());
  CHECK(absl::IsAborted(Get(*node, Fragment(1), 0, 5).status()));
}

}  // namespace openefs::datastore
