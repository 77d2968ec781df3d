// The blob client with real data nodes in a group that has only one or two of its three places.
#include <catch2/catch.hpp>

#include "tests/datastore/test_cluster.h"

namespace openefs::datastore {
namespace {

TestCluster::Options ShortGroupOf(int places) {
  TestCluster::Options options;
  options.code = pb::RS_1_2;
  options.places = places;
  return options;
}

TEST_CASE("a short group stores a copy at each of its places, and misses none") {
  const int places = GENERATE(1, 2);
  TestCluster cluster(ShortGroupOf(places));
  const std::string bytes(100'001, 'x');
  const auto blob = cluster.Write(bytes);
  REQUIRE(blob.ok());
  CHECK(blob->missing_mask == 0);
  CHECK(cluster.Durable(blob->id) == (1u << places) - 1);
  CHECK(*cluster.Read(*blob) == bytes);
  CHECK(cluster.Delete({blob->id}).ok());
  CHECK(cluster.Durable(blob->id) == 0);
}

TEST_CASE("a short group of two goes on with either disk") {
  TestCluster cluster(ShortGroupOf(2));
  const int dead = GENERATE(0, 1);
  const std::string bytes(100'001, 'x');
  const auto before = cluster.Write(bytes);
  cluster.way(dead).Cut();
  cluster.SetStatus(dead, pb::NODE_DOWN);
  CHECK(*cluster.Read(*before) == bytes);
  const auto after = cluster.Write(bytes);
  REQUIRE(after.ok());
  CHECK(after->missing_mask == 1u << dead);
}

TEST_CASE("a short group is full when one of its disks is") {
  TestCluster cluster(ShortGroupOf(2));
  cluster.SetFull({1}, true);
  CHECK(absl::IsResourceExhausted(cluster.Write("x").status()));
}

TEST_CASE("the place that a short group gains gets new blobs, and old ones by repair") {
  TestCluster cluster(ShortGroupOf(1));
  const std::string bytes(100'001, 'x');
  const auto old = cluster.Write(bytes);
  cluster.Move(1, 1);
  CHECK(*cluster.Read(*old) == bytes);
  const auto fresh = cluster.Write(bytes);
  REQUIRE(fresh.ok());
  CHECK(cluster.Durable(fresh->id) == 0b11);
  CHECK(*cluster.Repair(*old, 0b10) == 0b10);
  cluster.way(0).Cut();
  cluster.SetStatus(0, pb::NODE_DOWN);
  CHECK(*cluster.Read(*old) == bytes);
}

TEST_CASE("a full or dead node that a short group gains does not stop writes") {
  const int places = GENERATE(1, 2);
  TestCluster cluster(ShortGroupOf(places));
  cluster.Move(places, places);
  SECTION("full") { cluster.way(places).FailPutsWith(absl::StatusCode::kResourceExhausted); }
  SECTION("dead") { cluster.SetStatus(places, pb::NODE_DOWN); }
  const auto blob = cluster.Write(std::string(100'001, 'x'));
  REQUIRE(blob.ok());
  CHECK(blob->missing_mask == 1u << places);
}

}  // namespace
}  // namespace openefs::datastore
