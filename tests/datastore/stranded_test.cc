// Reads and writes of a pool whose nodes are away must not take what other pools need.
#include <catch2/catch.hpp>
#include <deque>

#include "datastore/client/operation.h"
#include "tests/datastore/test_cluster.h"

namespace openefs::datastore {

TEST_CASE("blob client: few wait for the nodes of One Zone, and the others are refused at once") {
  constexpr uint32_t kBytes = 1 << 20;
  constexpr size_t kWaiting = kMaxStrandedBytes / kBytes;
  const std::vector<int> nodes = {6, 7, 8, 9, 10, 11};
  TestCluster::Options options;
  options.spares = 6;
  options.client = {.patience_ms = 600'000, .hedge_ms = 600'000};
  TestCluster cluster(std::move(options));
  cluster.AddGroup(99, nodes, "az-a");
  std::deque<Awaited<absl::Status>> calls;
  const Buffer bytes = Buffer::Copy(TestBytes(kBytes, 1));
  const BlobTarget one_zone{nullptr, {.zone = "az-a"}};
  Awaited<absl::StatusOr<WrittenBlob>> written;
  cluster.client().Write({bytes}, one_zone, written.Callback());
  const WrittenBlob blob = written.Get().value();
  const bool reads = GENERATE(false, true);
  const auto call = [&] {
    auto done = [end = calls.emplace_back().Callback()](const auto& got) { end(got.status()); };
    if (reads) return cluster.client().Read({blob.id, kBytes, 0, kBytes}, done);
    cluster.client().Write({bytes}, one_zone, done);
  };

  for (int outage = 0; outage < 2; ++outage) {
    for (const int node : nodes) cluster.way(node).Cut();
    cluster.SetStatus(nodes, pb::NODE_DOWN);
    for (size_t i = 0; i <= kWaiting; ++i) call();
    REQUIRE(calls.back().Ready());
    CHECK(absl::IsUnavailable(calls.back().Get()));
    calls.pop_back();
    CHECK(cluster.Write("regional").ok());
    for (const int node : nodes) cluster.way(node).Release();
    cluster.SetStatus(nodes, pb::NODE_UP);
    for (; !calls.empty(); calls.pop_front()) CHECK(calls.front().Get().ok());
  }
}

}  // namespace openefs::datastore
