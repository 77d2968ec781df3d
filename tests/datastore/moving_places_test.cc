// The blob client with real data nodes while a place of its group is on its way to another node.
#include <atomic>
#include <catch2/catch.hpp>
#include <chrono>
#include <future>
#include <thread>

#include "tests/datastore/test_cluster.h"

namespace openefs::datastore {
namespace {

constexpr int kPlace = 2;
constexpr int kTo = 6;  // the spare node
constexpr uint32_t kAll = 0b111111;

std::string Bytes(size_t length) {
  std::string bytes(length, '\0');
  for (size_t i = 0; i < length; ++i) bytes[i] = static_cast<char>(i * 7 + i / 251);
  return bytes;
}

TestCluster::Options WithSpare() {
  TestCluster::Options options;
  options.spares = 1;
  return options;
}

bool Has(TestCluster& cluster, int node, const BlobId& blob, uint32_t fragment) {
  pb::ListFragmentsRequest request;
  const auto listed = cluster.node(node).List(request);
  REQUIRE(listed.ok());
  for (const auto& entry : listed->entries()) {
    const BlobId id{entry.fragment().blob().high(), entry.fragment().blob().low()};
    if (id == blob && entry.fragment().index() == fragment) return true;
  }
  return false;
}

}  // namespace

TEST_CASE("a new blob goes to both nodes of a place that moves, and is read from either") {
  TestCluster cluster(WithSpare());
  cluster.Move(kPlace, kTo);
  const std::string bytes = Bytes(300'000);
  const auto blob = cluster.Write(bytes);
  REQUIRE(blob.ok());
  CHECK(blob->membership == 2);
  cluster.AwaitDurable(blob->id, kAll);
  CHECK(Has(cluster, kPlace, blob->id, kPlace));
  CHECK(Has(cluster, kTo, blob->id, kPlace));
  cluster.SetStatus(kPlace, pb::NODE_DOWN);
  cluster.way(kPlace).Cut();
  CHECK(*cluster.Read(*blob) == bytes);
}

TEST_CASE("a write needs the quorum of the members to be as well") {
  TestCluster cluster(WithSpare());
  cluster.Move(kPlace, kTo);
  // The old members have five of six with node 0 hanging; those to be would have four.
  cluster.way(0).Hang();
  cluster.way(kTo).Hang();
  const std::string bytes = Bytes(100'000);
  std::thread heal([&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(300));
    cluster.way(kTo).Release();
  });
  const auto blob = cluster.Write(bytes);
  heal.join();
  REQUIRE(blob.ok());
  CHECK(Has(cluster, kTo, blob->id, kPlace));
  cluster.way(0).Release();
}

// The client misses the maps in between: for it the node has had the place all the time.
TEST_CASE("a write stores again what a node forgot while the place was elsewhere") {
  TestCluster cluster({});
  for (const int node : {0, 1}) cluster.way(node).Hang();  // four of six are too few
  const std::string bytes = Bytes(100'000);
  absl::StatusOr<WrittenBlob> blob = absl::UnknownError("");
  std::thread writer([&] { blob = cluster.Write(bytes); });
  pb::ListFragmentsResponse held;
  while (held.entries().empty()) held = *cluster.node(kPlace).List({});
  const BlobId id{held.entries(0).fragment().blob().high(),
                  held.entries(0).fragment().blob().low()};
  std::promise<absl::Status> left;
  cluster.node(kPlace).DeleteLeft({{id, kPlace}}, 1,
                                  [&](absl::Status status) { left.set_value(std::move(status)); });
  REQUIRE(left.get_future().get().ok());
  cluster.SetMember(kPlace, kPlace);
  cluster.way(0).Release();
  writer.join();
  REQUIRE(blob.ok());
  CHECK((Has(cluster, kPlace, id, kPlace) || (blob->missing_mask >> kPlace & 1) != 0));
  cluster.way(1).Release();
}

TEST_CASE("repair brings a fragment to the node that takes its place") {
  TestCluster cluster(WithSpare());
  const std::string bytes = Bytes(200'000);
  const auto blob = cluster.Write(bytes);
  REQUIRE(blob.ok());
  cluster.AwaitDurable(blob->id, kAll);
  cluster.Move(kPlace, kTo);
  CHECK_FALSE(Has(cluster, kTo, blob->id, kPlace));
  const bool lost = GENERATE(false, true);
  if (lost) cluster.Wipe(kPlace);
  CHECK(*cluster.Repair(*blob, 1u << kPlace) == 1u << kPlace);
  int sources = 0;
  for (int node = 0; node <= kTo; ++node) {
    if (cluster.way(node).gets() == 0) continue;
    if (node != kPlace && node != kTo) ++sources;
    CHECK(cluster.way(node).last_class() == (lost ? TrafficClass::kRepair : TrafficClass::kMove));
  }
  CHECK(sources == (lost ? 3 : 0));
  CHECK(cluster.way(kTo).gets() == 1);
  CHECK(Has(cluster, kTo, blob->id, kPlace));
  CHECK(Has(cluster, kPlace, blob->id, kPlace));
}

TEST_CASE("data is called lost by the newest map alone") {
  TestCluster cluster(WithSpare());
  const std::string bytes = Bytes(200'000);
  const auto blob = cluster.Write(bytes);
  REQUIRE(blob.ok());
  cluster.AwaitDurable(blob->id, kAll);
  for (const int node : {0, 1, 2, 3}) cluster.Wipe(node);
  std::atomic<int> asked = 0;
  std::atomic<bool> fresh = false;
  cluster.client().SetMapRefresher([&](std::function<void(bool)> done) {
    ++asked;
    done(fresh);
  });
  CHECK(absl::IsUnavailable(cluster.Read(*blob).status()));
  CHECK(asked > 0);
  fresh = true;
  CHECK(absl::IsDataLoss(cluster.Read(*blob).status()));
}

TEST_CASE("a reader whose map lacks the blob's placement group fetches the newest map") {
  TestCluster cluster(WithSpare());
  const std::string bytes = Bytes(200'000);
  const auto blob = cluster.Write(bytes);
  REQUIRE(blob.ok());
  cluster.client().SetClusterMap(std::make_shared<pb::ClusterMap>());
  SECTION("that has the group") {
    cluster.client().SetMapRefresher([&](std::function<void(bool)> done) {
      cluster.SetStatus(0, pb::NODE_UP);  // publishes the map again
      done(true);
    });
    CHECK(cluster.Read(*blob).value() == bytes);
  }
  SECTION("that lacks it too") {
    cluster.client().SetMapRefresher([](std::function<void(bool)> done) { done(true); });
    CHECK(absl::IsUnavailable(cluster.Read(*blob).status()));
  }
  SECTION("nobody answers") {
    cluster.client().SetMapRefresher([](std::function<void(bool)>) {});
    CHECK(absl::IsUnavailable(cluster.Read(*blob).status()));
  }
}

// Node 0 has one of the blob's last three fragments, and its slot has moved on without it.
TEST_CASE("readers wait for a former member that is down, and read from it when it returns") {
  TestCluster cluster(WithSpare());
  const std::string bytes = Bytes(200'000);
  const auto blob = cluster.Write(bytes);
  REQUIRE(blob.ok());
  cluster.AwaitDurable(blob->id, kAll);
  for (const int node : {1, 2, 3}) cluster.Wipe(node);
  cluster.way(0).Cut();
  cluster.SetStatus(0, pb::NODE_DOWN);
  cluster.SetMember(0, kTo);
  CHECK(absl::IsUnavailable(cluster.Read(*blob).status()));

  SECTION("it returns") {
    cluster.SetStatus(0, pb::NODE_UP);
    CHECK(absl::IsUnavailable(cluster.Read(*blob).status()));  // it does not answer yet
    cluster.way(0).Release();
    CHECK(cluster.Read(*blob).value() == bytes);
    CHECK(cluster.Read(*blob, 150'000, 10).value() == bytes.substr(150'000, 10));
    CHECK(cluster.Repair(*blob, 0b1111).value() == 0b1111);
    cluster.SetStatus(0, pb::NODE_GONE);
    CHECK(cluster.Read(*blob).value() == bytes);
  }
  SECTION("it is removed") {
    cluster.SetStatus(0, pb::NODE_GONE);
    CHECK(absl::IsDataLoss(cluster.Read(*blob).status()));
  }
  SECTION("it gets a new disk") {
    cluster.Wipe(0);
    cluster.SetStatus(0, pb::NODE_UP);
    CHECK(absl::IsDataLoss(cluster.Read(*blob).status()));
  }
}

TEST_CASE("a lost One Zone blob waits only for the nodes of its zone") {
  TestCluster::Options options;
  options.code = pb::RS_1_1;
  options.spares = 5;
  TestCluster cluster(std::move(options));
  cluster.AddGroup(2, {0, 3}, "az0");
  const WrittenBlob absent = {.id = BlobId::Make(2, 1, 1), .length = 1'000};
  cluster.SetStatus(1, pb::NODE_DOWN);
  CHECK(absl::IsDataLoss(cluster.Read(absent).status()));
  cluster.SetStatus(6, pb::NODE_DOWN);
  CHECK(absl::IsUnavailable(cluster.Read(absent).status()));
}

TEST_CASE("what left a node may go, unless the place has come back since") {
  TestCluster cluster(WithSpare());
  const auto blob = cluster.Write(Bytes(50'000));
  REQUIRE(blob.ok());
  cluster.AwaitDurable(blob->id, kAll);
  LocalDataNode& node = cluster.node(kPlace);
  pb::AdoptPlacesRequest adopt;
  adopt.add_adoptions()->set_placement_group(blob->id.placement_group());
  adopt.mutable_adoptions(0)->set_membership(7);
  REQUIRE(node.Adopt(adopt).ok());
  const auto leave = [&](uint64_t membership) {
    std::promise<absl::Status> left;
    cluster.node(kPlace).DeleteLeft({{blob->id, kPlace}}, membership, [&](absl::Status status) {
      left.set_value(std::move(status));
    });
    return left.get_future().get();
  };
  CHECK(absl::IsFailedPrecondition(leave(6)));
  cluster.Kill(kPlace);
  cluster.Restart(kPlace);
  CHECK(absl::IsFailedPrecondition(leave(6)));
  CHECK(Has(cluster, kPlace, blob->id, kPlace));
  CHECK(leave(8).ok());
  CHECK_FALSE(Has(cluster, kPlace, blob->id, kPlace));
}

}  // namespace openefs::datastore
