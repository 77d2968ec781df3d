// Large blobs are written by threads of the blob client, so that its callers' threads go on.
#include <sched.h>

#include <array>
#include <atomic>
#include <catch2/catch.hpp>
#include <chrono>
#include <thread>
#include <utility>

#include "tests/datastore/test_cluster.h"

namespace openefs::datastore {

TEST_CASE("a large blob leaves its caller's thread, and a small one does not") {
  // Without a map a write ends on the thread that would have encoded it.
  const auto client = MakeBlobClient(nullptr, {.coder_threads = 1}, SystemClock::Get());
  const auto writer_of = [&](size_t bytes) {
    Awaited<std::pair<std::thread::id, int>> writer;
    client->Write({Buffer::Copy(TestBytes(bytes, 1))}, {}, [tell = writer.Callback()](const auto&) {
      tell({std::this_thread::get_id(), ::sched_getscheduler(0)});
    });
    return writer.Get();
  };
  CHECK(writer_of(64 << 10).first == std::this_thread::get_id());
  const auto [thread, policy] = writer_of(1 << 20);
  CHECK(thread != std::this_thread::get_id());
  CHECK(policy == SCHED_BATCH);
}

TEST_CASE("blobs that wait for a coder are answered before their client is gone") {
  constexpr int kBlobs = 20;
  const std::string bytes = TestBytes(1 << 20, 1);
  const Buffer buffer = Buffer::Copy(bytes);
  std::atomic<int> answered = 0;
  {
    TestCluster::Options options;
    options.client.coder_threads = 2;
    TestCluster cluster(std::move(options));
    CHECK((cluster.Read(cluster.Write(bytes).value()).value() == bytes));
    for (int i = 0; i < kBlobs; ++i) {
      cluster.client().Write({buffer}, {}, [&](const auto&) { ++answered; });
    }
  }
  CHECK(answered == kBlobs);
}

TEST_CASE("the puts of one turn share a sync") {
  const TestDirectory directory;
  LocalDataNodeOptions options = NodeOptions(directory.path());
  options.node.node_id = 4'711;
  const auto node = OpenNode(options);
  const NodeMetrics metrics(options.node.node_id);
  std::array<Awaited<absl::Status>, 4> done;
  REQUIRE(Put(*node, Fragment(9), "bytes").ok());
  {
    const Turn message;
    for (size_t i = 0; i < done.size(); ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
      node->Put(Fragment(i), {Buffer::Copy("bytes")}, {}, done.at(i).Callback());
    }
    CHECK(metrics.batched.Value() == 1);
  }
  for (auto& each : done) CHECK(each.Get().ok());
}

}  // namespace openefs::datastore
