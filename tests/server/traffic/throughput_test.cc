// Rates in sum, and floods that give way.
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

TEST_CASE("a client that lists small directories back to back is no flood") {
  Throttle throttle;
  const Request listing{1, false, {341 << 10, 0}};
  pb::ShareThroughput::Demand demand;
  for (int64_t now_ms = 1; now_ms <= 1'000; ++now_ms) {
    REQUIRE(throttle.TryBegin(listing, now_ms * kMs));
    if (now_ms % 100 == 0) throttle.Tick(now_ms * kMs, &demand);
    throttle.End(listing, {4 << 10, 0}, now_ms * kMs, (now_ms + 1) * kMs);
  }
  CHECK(demand.floods() == 0);
}

TEST_CASE("a flood through one front-end keeps the queue short for the clients of others") {
  World world(0);
  world.served_per_ms = 8;
  world.rates["own"].set_guaranteed(metering::kTiB);  // which any account may set
  const Client& flood = world.Add({.access_point = "own", .depth = 64});
  std::vector<const Client*> quiet;
  for (int i = 0; i < 20; ++i) quiet.push_back(&world.Add({.front_end = 1, .think_ms = 150}));
  world.Measure(10, 12);  // at first the flood gives way, until the usual latency is known
  for (const Client* client : quiet) CHECK(client->longest_ms <= 2);  // 8 behind all of the flood
  CHECK(flood.mibps > 0.8 * 8'000);
}

TEST_CASE("a flood whose single requests delay others pauses, and only while they are there") {
  const bool flood_is_first = GENERATE(false, true);
  World world(0);
  const bool have_own_access_points = GENERATE(false, true);
  const int depth = GENERATE(1, 3, 16, 64);
  CAPTURE(flood_is_first, have_own_access_points, depth);
  const auto add_flood = [&] { return &world.Add({.depth = depth, .blocks_ms = 5}); };
  const Client* flood = flood_is_first ? add_flood() : nullptr;
  std::vector<Client*> quiet;
  for (int i = 0; i < 20; ++i) {
    const std::string access_point = have_own_access_points ? std::to_string(i) : "";
    quiet.push_back(&world.Add({.front_end = 1, .access_point = access_point, .think_ms = 90 + i}));
  }
  if (!flood_is_first) {
    world.Measure(10);
    flood = add_flood();
  }
  world.Measure(30);
  int delayed = 0;
  for (const Client* client : quiet) delayed += client->delayed;
  CHECK(delayed < 6'000 / 25);                 // without pauses all are
  CHECK(flood->mibps > 0.95 * 1000 / 6 / 64);  // the least window, of requests that take 6 ms
  for (Client* client : quiet) client->think_ms = 1'000'000;
  world.Measure(1);
  CHECK(flood->mibps > 160);
}

TEST_CASE("a client that sends one large request after the other is protected from a deep flood") {
  World world(0);
  world.served_per_ms = 2;
  const Client& serial = world.Add({.front_end = 1});
  world.Measure(5);
  const double alone = serial.mibps;
  world.Add({.depth = 64});
  world.Measure(10);
  CHECK(serial.mibps > alone / 1.5);
}

TEST_CASE("clients that only wait for their rate are not taken for more than they are") {
  Throttle throttle;
  pb::GrantsResult::Grant grant;
  grant.set_bytes_per_second(kMiB / 10);
  throttle.SetRates(grant, 0);
  const Request serial{1, true, {kMiB, 0}};
  REQUIRE(throttle.TryBegin(serial, 0));
  throttle.End(serial, serial.cost, 0, kMs);
  REQUIRE_FALSE(throttle.TryBegin(serial, kMs));
  throttle.Wait({serial, nullptr, nullptr});
  for (int i = 0; i < 8; ++i) throttle.Wait({{2, false, {4096, 0}}, nullptr, nullptr});
  pb::ShareThroughput::Demand demand;
  for (int tick = 1; tick < 5; ++tick) throttle.Tick(tick * 100 * kMs, &demand);
  CHECK(demand.floods() == 0);
  CHECK_FALSE(demand.has_deep_flood());

  grant.set_bytes_per_second(GENERATE(0, 100) * kMiB);
  throttle.SetRates(grant, 500 * kMs);
  throttle.Tick(600 * kMs, &demand);
  CHECK(demand.floods() == 1);  // once the limit is lifted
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

TEST_CASE("a flood that cannot reach its limit gives way as if it had none") {
  World world(1'000);
  std::vector<Client*> quiet;
  for (int i = 0; i < 20; ++i) quiet.push_back(&world.Add({.front_end = 1, .think_ms = 90 + i}));
  world.Measure(10);
  world.Add({.depth = 16, .blocks_ms = 5});
  world.Measure(30, 6);
  int delayed = 0;
  for (const Client* client : quiet) delayed += client->delayed;
  CHECK(delayed < 6'000 / 25);
}

TEST_CASE("only a flood gives way, and only while floods have a window") {
  Throttle throttle;
  for (int i = 0; i < 8; ++i) REQUIRE(throttle.TryBegin({1, true, {kMiB, 0}}, 0));
  REQUIRE(throttle.TryBegin({2, true, {4 << 10, 0}}, 0));
  pb::ShareThroughput::Demand demand;
  for (int tick = 1; tick < 5; ++tick) throttle.Tick(tick * 100 * kMs, &demand);
  CHECK_FALSE(throttle.GivesWay(1));
  pb::GrantsResult::Grant grant;
  grant.set_flood_window(0.5);
  throttle.SetWindows(grant);
  CHECK(throttle.GivesWay(1));
  CHECK_FALSE(throttle.GivesWay(2));
}

TEST_CASE("a flood of large requests that are refused at once pauses for receiving them") {
  Throttle throttle;
  pb::GrantsResult::Grant grant;
  grant.set_window(1);
  grant.set_flood_window(1.0 / 64);
  throttle.SetWindows(grant);
  const Request write{1, true, {kMiB, 0}};
  for (int i = 0; i < 8; ++i) throttle.Wait({write, nullptr, [](bool) {}});
  pb::ShareThroughput::Demand demand;
  for (int tick = 0; tick < 2; ++tick) throttle.Tick(0, &demand);
  REQUIRE(throttle.TakeDue(0).size() == 1);
  throttle.End(write, {4096, 0}, 0, 1'000);
  CHECK(throttle.TakeDue(50 * kMs).empty());
  CHECK(throttle.TakeDue(100 * kMs).size() == 1);
}

TEST_CASE("a flood gives way to the quiet clients of another file system as to its own") {
  pb::ShareThroughput request;
  pb::ShareThroughput::Demand* flood = request.add_demands();
  flood->set_fs_id(1);
  flood->set_clients(1);
  flood->set_floods(1);
  pb::ShareThroughput::Demand* quiet = request.add_demands();
  quiet->set_fs_id(2);
  quiet->set_clients(20);
  quiet->set_quiet_requests(20);
  quiet->set_late_requests(10);
  request.set_elapsed_ms(100);
  metadata::ThroughputTable leader;
  pb::GrantsResult result;
  for (int64_t now_ms = 0; now_ms < 5'000; now_ms += 100) {
    result = leader.Share(
        request, [](FileSystemId) { return metadata::ThroughputTable::Balance(); }, now_ms);
  }
  CHECK(result.grants(0).flood_window() == 1.0 / 64);
}

TEST_CASE("no flood is held back for requests that are late as often without it") {
  const bool flood_is_first = GENERATE(false, true);
  CAPTURE(flood_is_first);
  World world(0);
  const Client* flood = flood_is_first ? &world.Add({.depth = 8}) : nullptr;
  for (uint64_t i = 0; i < 20; ++i) {
    world.Add({.front_end = 1 + i % 3, .think_ms = 90 + static_cast<int64_t>(i), .scatters = true});
  }
  world.Measure(20);
  if (!flood_is_first) flood = &world.Add({.depth = 8});
  world.Measure(60);
  CHECK(flood->mibps > 0.7 * 8'000);
}

TEST_CASE("a request now and then does not make a flood pause") {
  World world(0);
  world.Add({.front_end = 1, .think_ms = 300});
  world.Measure(120);
  const Client& flood = world.Add({.depth = 64, .blocks_ms = 5});
  world.Measure(20);
  CHECK(flood.mibps > 160);
}

TEST_CASE("a flood keeps about as much as busy clients have") {
  World world(0);
  const Client* busy = nullptr;
  for (int i = 0; i < 16; ++i) busy = &world.Add({.front_end = 1});
  world.Measure(5);
  const Client& flood = world.Add({.depth = 8, .blocks_ms = 2});
  world.Measure(10);
  CHECK(flood.mibps * 3 > busy->mibps / 3);  // in time: its requests take 3 ms, theirs 1 ms
}

TEST_CASE("no flood is held back for long for a client whose own requests have become slow") {
  World world(0);
  Client& lister = world.Add({.front_end = 1, .think_ms = 100});
  world.Measure(200);
  lister.blocks_ms = 5;
  const Client& flood = world.Add({.depth = 8});
  world.Measure(60);
  CHECK(flood.mibps > 0.7 * 8'000);
}

TEST_CASE("neither a burst nor a flood changes what is usual") {
  UsualLatency usual;
  const auto late_in = [&](int ticks, int per_tick, int64_t latency_ms) {
    pb::ShareThroughput::Demand demand;
    for (int tick = 0; tick < ticks; ++tick) {
      for (int i = 0; i < per_tick; ++i) usual.Observe(0, latency_ms * kMs);
      demand.Clear();
      usual.Tick(&demand);
    }
    return demand.late_requests();
  };
  late_in(5, 1'000, 50);
  late_in(50, 20, 10);
  usual.SetDisturbed(true);
  CHECK(late_in(1, 20, 11) == 0);
  CHECK(late_in(200, 20, 17) == 20);
  usual.SetDisturbed(false);
  CHECK(late_in(200, 20, 17) == 0);
}

TEST_CASE("a client's first requests alone do not say what is usual") {
  UsualLatency usual;
  pb::ShareThroughput::Demand demand;
  for (int i = 0; i < 100; ++i) usual.Observe(0, 50 * kMs);
  for (int tick = 0; tick < 10; ++tick) usual.Tick(&demand);
  // As the leader does, a flood gives way only while requests count as late.
  for (int tick = 0; tick < 50; ++tick) {
    for (int i = 0; i < 20; ++i) usual.Observe(0, 10 * kMs);
    demand.Clear();
    usual.Tick(&demand);
    usual.SetDisturbed(demand.late_requests() == 0);
  }
  REQUIRE(demand.late_requests() == 0);
  for (int i = 0; i < 20; ++i) usual.Observe(0, 20 * kMs);
  usual.Tick(&demand);
  CHECK(demand.late_requests() > 10);
}

TEST_CASE("waiters keep their leases, pass requests that hang, and go with their connection") {
  Throttle throttle;
  pb::GrantsResult::Grant grant;
  grant.set_window(1);
  throttle.SetRates(grant, 0);
  throttle.SetWindows(grant);
  const Request write{1, true, {}};
  REQUIRE(throttle.TryBegin(write, 0));
  REQUIRE_FALSE(throttle.TryBegin(write, 0));
  CHECK(throttle.TryBegin({1, false, {}}, 0));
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
  CHECK(throttle.TakeDue(1'000 * kMs).size() == 1);
  // The window holds again as soon as anything moves, however long that took.
  throttle.End(write, {}, 0, 3'000 * kMs);
  CHECK_FALSE(throttle.TryBegin(write, 3'000 * kMs));
}

}  // namespace
}  // namespace openefs::traffic::simulated
