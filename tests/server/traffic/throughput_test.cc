// Rates in sum.
#include <catch2/catch.hpp>

#include "tests/server/traffic/throttle_world.h"

namespace openefs::traffic::simulated {
namespace {

TEST_CASE("a file system gets its rate in sum, from any number of sessions and front-ends") {
  const uint64_t sessions = GENERATE(1, 3, 16, 64);
  const uint64_t front_ends = GENERATE(1, 3, 16);
  CAPTURE(sessions, front_ends);
  World world(50);
  for (uint64_t i = 0; i < sessions; ++i) world.Add({.front_end = i % front_ends});
  CHECK(world.Measure() == About(50));
  world.Provision(200);
  CHECK(world.Measure(5, 1) == About(200));
  world.Provision(10);
  CHECK(world.Measure(40, 1) == About(10));
}

TEST_CASE("a file system bursts while it has credits, and gets its baseline afterwards") {
  World world(1);
  world.Burst(200 * metering::kGiB, 4 * metering::kGiB);
  for (uint64_t i = 0; i < 6; ++i) world.Add({.front_end = i % 3, .depth = 4});
  CHECK(world.Measure() == About(100));
  CHECK(world.Measure(60, 100) == About(200 * 50.0 / 1'024));
}

TEST_CASE("the lowest rate holds for the largest requests") {
  World world(1);
  for (uint64_t i = 0; i < 3; ++i) world.Add({.front_end = i, .depth = 64});
  CHECK(world.Measure(120) == About(1));
}

TEST_CASE("nobody starves for what it did under a lower rate") {
  World world(1);
  const Client& first = world.Add({});
  world.Measure(1);
  world.Provision(200);
  for (int i = 0; i < 9; ++i) world.Add({});
  world.Measure(4, 1);
  CHECK(first.mibps == About(20));
}

TEST_CASE("the rate holds while there is no leader, and under the next one") {
  World world(60);
  for (uint64_t i = 0; i < 3; ++i) world.Add({.front_end = i});
  CHECK(world.Measure(2) == About(60));
  world.leader.reset();
  CHECK(world.Measure(2, 0) == About(60));
  world.Elect();
  CHECK(world.Measure(1, 0) == About(60));
}

TEST_CASE("access points get what is guaranteed, and no more than their highest rate") {
  World world(100);
  world.rates["sure"].set_guaranteed(70 * kMiB);
  world.rates["capped"].set_highest(2 * kMiB);
  const Client& sure = world.Add({.access_point = "sure"});
  const Client& capped = world.Add({.front_end = 1, .access_point = "capped"});
  for (uint64_t i = 0; i < 6; ++i) world.Add({.front_end = i % 3});
  CHECK(world.Measure() == About(100));
  CHECK(sure.mibps == About(70));
  CHECK(capped.mibps == About(2));
  world.Provision(0);
  CHECK(world.Measure() > 1'000);
  CHECK(capped.mibps == About(2));
}

TEST_CASE("an access point's highest rate holds for rare requests through many front-ends") {
  World world(0);
  world.rates["capped"].set_highest(kMiB);
  for (uint64_t i = 0; i < 10; ++i) {
    world.Add({.front_end = i, .access_point = "capped", .think_ms = 5'000});
    world.Measure(1, 0);
  }
  CHECK(world.Measure(200, 20) == About(1));
}

TEST_CASE("an access point gets what is guaranteed also where only the machines set a limit") {
  World world(0);
  world.served_per_ms = 2;
  const Client& sure = world.Add({.access_point = "sure", .depth = 64});
  for (uint64_t i = 0; i < 6; ++i) world.Add({.front_end = i % 3, .depth = 64});
  CHECK(world.Measure() == About(2'000));
  CHECK(sure.mibps < 400);
  world.rates["sure"].set_guaranteed(1'000 * kMiB);
  CHECK(world.Measure() == About(2'000));
  CHECK(sure.mibps == About(1'000));
}

TEST_CASE("operations have a limit of their own") {
  World world(1'000);
  for (uint64_t i = 0; i < 2; ++i)
    world.Add({.front_end = i, .depth = 16, .cost = {4096, 1e9 / 7'000}});
  CHECK(world.Measure(3) * kMiB / 4096 == About(7'000));
}

TEST_CASE("a file system weighs more only while it uses less than is guaranteed") {
  metadata::ThroughputTable leader;
  int64_t now_ms = 0;
  const auto is_below = [&](uint64_t used_mibps, uint64_t guaranteed_mibps) {
    pb::ShareThroughput share;
    share.set_elapsed_ms(1'000);
    pb::ShareThroughput::Demand* demand = share.add_demands();
    demand->mutable_throughput()->mutable_rates()->set_guaranteed(guaranteed_mibps * kMiB);
    demand->mutable_bytes()->set_used(used_mibps * kMiB);
    const auto balance = [](FileSystemId) { return metadata::ThroughputTable::Balance(); };
    return leader.Share(share, balance, now_ms += 1'000).grants(0).file_system_below_guarantee();
  };
  CHECK_FALSE(is_below(0, 0));
  CHECK(is_below(99, 100));
  CHECK_FALSE(is_below(120, 100));
}

TEST_CASE("a file system gets its rate although the client that takes most of it delays others") {
  const int depth = GENERATE(1, 3, 16, 64);
  const uint64_t front_end_of_quiet = GENERATE(0, 1);
  CAPTURE(depth, front_end_of_quiet);
  World world(50);
  for (int i = 0; i < 20; ++i) {
    world.Add({.front_end = front_end_of_quiet, .cost = {4096, 0}, .think_ms = 90 + i});
  }
  world.Measure(10);
  world.Add({.depth = depth, .blocks_ms = 5});
  CHECK(world.Measure() == About(50));
}

TEST_CASE("waiters keep their leases and go with their connection") {
  Throttle throttle;
  pb::GrantsResult::Grant grant;
  grant.set_bytes_per_second(kMiB);
  throttle.SetRates(grant, 0);
  const Request write{1, true, {kMiB, 0}};
  REQUIRE(throttle.TryBegin(write, 0));
  REQUIRE_FALSE(throttle.TryBegin(write, 0));
  throttle.Wait({{1, false, {}}, nullptr, nullptr});
  int stays = 0, ends = 0;
  throttle.Wait({write, &stays, nullptr, [&] { ++stays; }});
  throttle.Wait({write, &ends, nullptr});
  CHECK(throttle.TakeOf(&ends).size() == 1);
  pb::ShareThroughput::Demand demand;
  throttle.Tick(100 * kMs, &demand);
  CHECK(stays == 1);
  CHECK(demand.clients() == 1);
  CHECK(throttle.TakeDue(100 * kMs).empty());
  throttle.Tick(1'000 * kMs, &demand);
  const std::vector<Waiter> due = throttle.TakeDue(1'100 * kMs);
  REQUIRE(due.size() == 2);
  CHECK_FALSE(due.front().request.has_data);
}

TEST_CASE("clients that come and go at other front-ends cost the file system none of its rate") {
  const auto [limit, count, think_ms, works_ms] =
      GENERATE(table<double, uint64_t, int64_t, int64_t>(
          {{5, 2, 2'000, 0}, {20, 8, 2'000, 0}, {100, 8, 0, 300}}));
  CAPTURE(limit);
  World world(limit);
  for (uint64_t i = 0; i < count; ++i) {
    world.Add(
        {.front_end = i, .depth = works_ms ? 4 : 1, .think_ms = think_ms, .works_ms = works_ms});
  }
  world.Add({.front_end = 12, .depth = 8});
  CHECK(world.Measure(40, 10) == About(limit));
}

TEST_CASE("nor do they take an access point above its highest rate") {
  World world(0);
  world.rates["capped"].set_highest(10 * kMiB);
  for (uint64_t i = 0; i < 8; ++i)
    world.Add({.front_end = i, .access_point = "capped", .think_ms = 1'200});
  world.Add({.front_end = 12, .access_point = "capped", .depth = 8});
  CHECK(world.Measure(40, 10) == About(10));
}

TEST_CASE("a client whose latency scatters gets the whole rate beside many that hardly work") {
  World world(100);
  world.Add({.depth = 64, .apart_ms = 50});
  for (int i = 0; i < 32; ++i) world.Add({.cost = {4'096, 0}, .think_ms = 100});
  CHECK(world.Measure(30, 10) == About(100));
}

}  // namespace
}  // namespace openefs::traffic::simulated
