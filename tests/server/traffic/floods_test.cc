// Floods that give way.
#include <catch2/catch.hpp>

#include "tests/server/traffic/throttle_world.h"

namespace openefs::traffic::simulated {
namespace {

// One throttle, whose clients keep requests under way for a tick of 100 ms at a time.
struct Ticks {
  struct Load {
    uint64_t client;
    bool has_data;
    int depth;
    int64_t takes_ms;
    bool changes = false;
    double bytes = 4'096;
  };

  // Returns the late requests.
  uint32_t Pass(int ticks, const std::vector<Load>& loads) {
    uint32_t late = 0;
    for (int tick = 0; tick < ticks; ++tick, now_ns += 100 * kMs) {
      pb::ShareThroughput::Demand demand;
      for (int64_t ms = 0; ms < 100; ++ms) {
        for (const Load& load : loads) Move(load, ms);
        if (ms == 50) throttle.Tick(now_ns + ms * kMs, &demand);
      }
      late += demand.late_requests();
    }
    return late;
  }

  void Move(const Load& load, int64_t ms) {
    const Request request{
        load.client, load.has_data, {load.bytes, 0}, load.has_data * 2u + load.changes};
    const int64_t at_ns = now_ns + ms * kMs;
    for (int i = 0; i < load.depth; ++i) {
      if (ms % load.takes_ms == 0) REQUIRE(throttle.TryBegin(request, at_ns));
      if ((ms + 1) % load.takes_ms != 0) continue;
      throttle.End(request, request.cost, at_ns - (load.takes_ms - 1) * kMs, at_ns + kMs);
    }
  }

  void HearOfFlood(uint64_t weight) {
    pb::GrantsResult::Grant grant;
    grant.set_heaviest_flood(weight);
    grant.set_disturbed(true);
    throttle.SetWindows(grant);
  }

  Throttle throttle;
  int64_t now_ns = 0;
};

// One throttle, and a client with eight large writes.
struct FloodOfWrites {
  // The client becomes a flood, and its first write runs from time 0.
  void Begin(double flood_window) {
    SetFloodWindow(flood_window);
    for (int i = 0; i < 8; ++i) throttle.Wait({write, nullptr, [](bool) {}});
    pb::ShareThroughput::Demand demand;
    for (int tick = 0; tick < 2; ++tick) throttle.Tick(0, &demand);
    REQUIRE(throttle.TakeDue(0).size() == 1);
  }

  void SetFloodWindow(double requests) {
    pb::GrantsResult::Grant grant;
    grant.set_window(1);
    grant.set_flood_window(requests);
    throttle.SetWindows(grant);
  }

  const Request write{1, true, {kMiB, 0}};
  Throttle throttle;
};

TEST_CASE("threads that open and read learn their usual latency while they are the only flood") {
  Ticks ticks;
  ticks.HearOfFlood(6 * 4'096);
  ticks.Pass(30, {{1, false, 6, 5}, {1, true, 6, 5}});
  ticks.HearOfFlood(64 * kMiB);
  CHECK(ticks.Pass(10, {{1, false, 6, 5}, {1, true, 6, 5}}) == 0);
  CHECK(ticks.Pass(10, {{1, false, 6, 10}, {1, true, 6, 10}}) > 5);
}

TEST_CASE("the few reads of a client with many threads are not compared with a lone reader's") {
  Ticks ticks;
  ticks.Pass(30, {{1, true, 1, 2}});
  ticks.HearOfFlood(64 * kMiB);
  ticks.Pass(3, {{2, false, 6, 20}});
  CHECK(ticks.Pass(10, {{2, false, 6, 20}, {2, true, 2, 20}}) == 0);
}

TEST_CASE("how slow a busy client was between its writes excuses no flood when it only reads") {
  Ticks ticks;
  ticks.Pass(30, {{1, false, 1, 2}});
  ticks.Pass(100, {{1, false, 1, 4}, {1, true, 1, 4, /*changes=*/true}});
  ticks.HearOfFlood(64 * kMiB);
  CHECK(ticks.Pass(10, {{1, false, 1, 4}}) > 5);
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
  world.Measure(10, 8);  // at first the flood gives way, until the usual latency is known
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
  // Twenty access points each learn their own usual latency.
  world.Measure(30, flood_is_first && have_own_access_points ? 27 : 3);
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

TEST_CASE("a flood that is paused when it gets a limit that it can reach gets all of that") {
  World world(0);
  for (int i = 0; i < 20; ++i) world.Add({.front_end = 1, .cost = {4'096, 0}, .think_ms = 90 + i});
  world.Measure(10);
  world.Add({.depth = 16, .blocks_ms = 5});
  REQUIRE(world.Measure(10) < 20);
  world.Provision(120);
  CHECK(world.Measure(10) == About(120));
}

TEST_CASE("threads are protected from a flood also beside a heavier copy that does no harm") {
  World world(0);
  const Client& threads = world.Add({.depth = 4, .cost = {4'096, 0}});
  world.Add({.front_end = 1, .apart_ms = 10});
  world.Measure(1, 10);
  world.Add({.front_end = 2, .depth = 16, .cost = {4'096, 0}, .blocks_ms = 2});
  world.Measure(20, 10);
  CHECK(threads.mibps > 4 * 1'000.0 / 256 / 1.5);
}

TEST_CASE("a busy client whose few requests scatter as usual is not late") {
  UsualLatency usual;
  pb::ShareThroughput::Demand demand;
  for (int tick = 0; tick < 1'000; ++tick) {
    if (tick == 500) demand.Clear();
    const int64_t latency_ms = tick % 5 == 0 ? 150 : 25;
    for (int i = 0; i < 2; ++i) usual.Observe(0, {latency_ms * kMs, tick >= 500, /*is_busy=*/true});
    usual.Tick(&demand);
  }
  CHECK(demand.late_requests() == 0);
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

TEST_CASE_METHOD(FloodOfWrites,
                 "a flood of large requests that are refused at once pauses for receiving them") {
  Begin(1.0 / 64);
  throttle.End(write, {4096, 0}, 0, 1'000);
  CHECK(throttle.TakeDue(50 * kMs).empty());
  CHECK(throttle.TakeDue(100 * kMs).size() == 1);
}

TEST_CASE_METHOD(FloodOfWrites, "a pause that has begun gets shorter when the window grows") {
  const auto [window, end_ms] = GENERATE(
      table<double, int64_t>({{1.0 / 128, 510}, {1.0 / 64, 510}, {1.0 / 8, 80}, {1, 10}, {0, 10}}));
  CAPTURE(window);
  Begin(1.0 / 64);
  throttle.End(write, write.cost, 0, 10 * kMs);
  SetFloodWindow(window);
  CHECK(throttle.TakeDue((end_ms - 1) * kMs).empty());
  CHECK(throttle.TakeDue(end_ms * kMs).size() == 1);
}

TEST_CASE_METHOD(FloodOfWrites,
                 "a flood does not pause by a small window for what it ran under a large one") {
  Begin(0.99);
  throttle.End(write, write.cost, 0, 100 * kMs);
  REQUIRE(throttle.TakeDue(100 * kMs).size() == 1);
  SetFloodWindow(1.0 / 8);
  throttle.End(write, write.cost, 100 * kMs, 102 * kMs);
  CHECK(throttle.TakeDue(116 * kMs).size() == 1);
}

TEST_CASE("a burst of unknown requests asks for a rest only until it has ended") {
  UsualLatency usual;
  for (int i = 0; i < 20; ++i) usual.Observe(/*kind=*/1, {.latency_ns = kMs});
  int probes = 0;
  for (int tick = 0; tick < 30; ++tick) {
    pb::ShareThroughput::Demand demand;
    usual.Tick(&demand);
    probes += demand.probes();
  }
  CHECK(probes == 6);
}

TEST_CASE("two clients that begin to copy together do not rest for each other") {
  World world(0);
  Client& first = world.Add({.front_end = 1, .apart_ms = 8});
  world.Add({.front_end = 2, .apart_ms = 8});
  world.Measure(2, 0);
  const double at_first = first.mibps;
  world.Measure(5, 10);
  CHECK(at_first > 0.85 * first.mibps);
}

TEST_CASE("two clients whose large and small requests come in turns do not pause for each other") {
  const int small_depth = GENERATE(1, 4);
  CAPTURE(small_depth);
  World world(0);
  Client* large = &world.Add({.front_end = 1, .depth = small_depth});
  Client* small = &world.Add({.front_end = 2, .depth = small_depth});
  int64_t longest_ms = 0;
  for (int turn = 0; turn < 30; ++turn, std::swap(large, small)) {
    large->cost.bytes = kMiB;
    large->blocks_ms = 5;
    small->cost.bytes = 4'096;
    small->blocks_ms = 0;
    world.Measure(2, 0);
    if (turn >= 4) longest_ms = std::max({longest_ms, large->longest_ms, small->longest_ms});
  }
  CHECK(longest_ms < 50);
}

TEST_CASE("a client that has copied a file is protected from another copy ten seconds later") {
  const int depth = GENERATE(1, 4, 8);
  CAPTURE(depth);
  World world(0);
  world.served_per_ms = 2;
  Client& former = world.Add({.front_end = 1, .depth = depth, .cost = {4'096, 0}});
  world.Measure(10);
  const double alone = former.mibps;
  former.cost.bytes = kMiB;
  world.Measure(1, 0);
  former.cost.bytes = 4'096;
  world.Add({.front_end = 2, .depth = depth, .blocks_ms = 5});
  world.Measure(10, 15);
  CHECK(former.mibps > alone / 1.5);
}

TEST_CASE("how slow a client is while the weight of its copy fades does not become usual") {
  Ticks ticks;
  ticks.Pass(100, {{1, true, 8, 2}});
  ticks.Pass(5, {{1, true, 8, 50, true, kMiB}});
  ticks.HearOfFlood(kMiB);
  ticks.Pass(150, {{1, true, 8, 10}});
  CHECK(ticks.Pass(20, {{1, true, 8, 10}}) > 20);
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

TEST_CASE("a request a second does not make a flood pause") {
  World world(0);
  world.Add({.front_end = 1, .think_ms = 1'050});
  world.Measure(240);
  const Client& flood = world.Add({.depth = 64, .blocks_ms = 5});
  world.Measure(20);
  CHECK(flood.mibps > 160);
}

TEST_CASE("a flood among many busy clients keeps a quarter of the time that each of them has") {
  World world(0);
  const Client* busy = nullptr;
  for (int i = 0; i < 16; ++i) busy = &world.Add({.front_end = 1});
  world.Measure(5);
  const Client& flood = world.Add({.depth = 8, .blocks_ms = 2});
  world.Measure(10);
  CHECK(flood.mibps * 3 > busy->mibps / 4);  // in time: its requests take 3 ms, theirs 1 ms
}

TEST_CASE("no flood is held back for long for a client whose own requests have become slow") {
  World world(0);
  Client& lister = world.Add({.front_end = 1, .think_ms = 100});
  world.Measure(200);
  lister.blocks_ms = 5;
  const Client& flood = world.Add({.depth = 8});
  world.Measure(100);  // it gives way at first, and again once in a minute
  CHECK(flood.mibps > 0.7 * 8'000);
}

TEST_CASE("neither a burst nor a flood changes what is usual") {
  UsualLatency usual;
  bool is_disturbed = false;
  const auto late_in = [&](int ticks, int per_tick, int64_t latency_ms) {
    pb::ShareThroughput::Demand demand;
    for (int tick = 0; tick < ticks; ++tick) {
      for (int i = 0; i < per_tick; ++i) usual.Observe(0, {latency_ms * kMs, is_disturbed});
      demand.Clear();
      usual.Tick(&demand);
    }
    return demand.late_requests();
  };
  late_in(5, 1'000, 50);
  late_in(50, 20, 10);
  is_disturbed = true;
  CHECK(late_in(1, 20, 11) == 0);
  CHECK(late_in(200, 20, 17) == 20);
  is_disturbed = false;
  CHECK(late_in(200, 20, 17) == 0);
}

TEST_CASE("a client's first requests alone do not say what is usual") {
  UsualLatency usual;
  pb::ShareThroughput::Demand demand;
  for (int i = 0; i < 100; ++i) usual.Observe(0, {50 * kMs});
  for (int tick = 0; tick < 30; ++tick) usual.Tick(&demand);
  demand.Clear();
  // As the leader does, a flood rests only while it is asked to.
  for (int tick = 0; tick < 50; ++tick) {
    for (int i = 0; i < 20; ++i) usual.Observe(0, {10 * kMs, !demand.probes()});
    demand.Clear();
    usual.Tick(&demand);
  }
  REQUIRE_FALSE(demand.probes());
  for (int i = 0; i < 20; ++i) usual.Observe(0, {20 * kMs, true});
  usual.Tick(&demand);
  CHECK(demand.late_requests() > 10);
}

TEST_CASE("clients that never pause keep two thirds of their speed beside a flood") {
  const auto [count, depth] = GENERATE(table<int, int>({{1, 1}, {20, 1}, {1, 4}, {4, 8}}));
  const bool flood_is_first = GENERATE(false, true);
  CAPTURE(count, depth, flood_is_first);
  World world(0);
  const auto add_flood = [&] { return &world.Add({.depth = 64, .blocks_ms = 5}); };
  const Client* flood = flood_is_first ? add_flood() : nullptr;
  const Client* busy = nullptr;
  for (int i = 0; i < count; ++i) busy = &world.Add({.depth = depth, .cost = {4'096, 0}});
  world.Measure(1, 2);
  if (!flood_is_first) flood = add_flood();
  world.Measure(10, 4);
  CHECK(busy->mibps > depth * 1'000.0 / 256 / 1.5);
  CHECK(flood->mibps > 200.0 / 10);
}

TEST_CASE("a client with many threads keeps two thirds of its speed beside a few large writes") {
  const auto [threads, writes] = GENERATE(table<int, int>({{12, 1}, {16, 2}, {32, 8}}));
  CAPTURE(threads, writes);
  World world(0);
  const Client& busy = world.Add({.depth = threads, .cost = {4'096, 0}});
  world.Measure(1, 5);
  world.Add({.depth = writes, .blocks_ms = 5});
  world.Measure(10, 5);
  CHECK(busy.mibps > threads * 1'000.0 / 256 / 1.5);
}

TEST_CASE("a flood gives way to a later client that it keeps below five requests a second") {
  World world(0);
  world.Add({.depth = 64, .blocks_ms = 15});
  world.Measure(1);
  const Client& busy = world.Add({.cost = {4'096, 0}});
  world.Measure(20, 10);
  CHECK(busy.mibps > 1'000.0 / 256 / 1.5);
}

TEST_CASE("a client with a few small requests under way is not paused with a flood of large ones") {
  const int depth_of_flood = GENERATE(1, 64);
  CAPTURE(depth_of_flood);
  World world(0);
  for (int i = 0; i < 20; ++i) world.Add({.cost = {4'096, 0}, .think_ms = 90 + i});
  const Client& threads = world.Add({.depth = 4, .cost = {4'096, 0}, .apart_ms = 5});
  world.Measure(5, 15);
  const double alone = threads.mibps;
  world.Add({.depth = depth_of_flood, .blocks_ms = 5});
  for (int minute = 0; minute < 3; ++minute) {
    world.Measure(60);
    CHECK(threads.mibps > alone / 1.5);
  }
}

TEST_CASE("a client with one large request at a time is protected from a flood of small ones") {
  World world(0);
  world.served_per_ms = 4;
  const Client& serial = world.Add({.cost = {128 << 10, 0}});
  world.Measure(3);
  const double alone = serial.mibps;
  world.Add({.depth = 64, .cost = {4'096, 0}});
  world.Measure(10);
  CHECK(serial.mibps > alone / 1.5);
}

TEST_CASE("a harmless copy gets its speed back beside a lighter flood that does the harm") {
  const auto [depth, kib, blocks_ms] =
      GENERATE(table<int, double, int64_t>({{1, 1'024, 5}, {64, 4, 0}}));
  CAPTURE(depth);
  World world(0);
  world.served_per_ms = 4;
  const Client& busy = world.Add({.cost = {4'096, 0}});
  const Client& copy = world.Add({.depth = 16, .apart_ms = 10});
  world.Measure(3, 8);
  const double alone = copy.mibps;
  world.Add({.depth = depth, .cost = {kib * 1'024, 0}, .blocks_ms = blocks_ms});
  world.Measure(12, 30);
  CHECK(busy.mibps > 1'000.0 / 256 / 1.5);
  CHECK(copy.mibps > alone / 1.5);
}

TEST_CASE("a flood that comes in bursts, or thinks between its requests, gives way too") {
  const Client flood = GENERATE(Client{.depth = 16, .blocks_ms = 5, .works_ms = 150},
                                Client{.think_ms = 7, .blocks_ms = 5});
  CAPTURE(flood.depth);
  World world(0);
  std::vector<const Client*> quiet;
  for (int i = 0; i < 20; ++i)
    quiet.push_back(&world.Add({.cost = {4'096, 0}, .think_ms = 90 + i}));
  world.Measure(10);
  world.Add(flood);
  world.Measure(30, 10);
  int delayed = 0;
  for (const Client* client : quiet) delayed += client->delayed;
  CHECK(delayed < 6'000 / 25);
}

TEST_CASE("no flood is held back for a busy client whose work has slower phases") {
  World world(0);
  Client& busy = world.Add({.cost = {4'096, 0}});
  const Client& copy = world.Add({.depth = 16, .apart_ms = 10});
  for (int phase = 0; phase < 16; ++phase) {
    busy.apart_ms = 2 + phase % 2;
    world.Measure(5, 0);
    if (phase >= 8) CHECK(copy.mibps > 0.7 * 16 * 1'000 / 10.8);
  }
}

TEST_CASE("a busy client's fast phases beside a flood do not make its slow ones late") {
  World world(0);
  Client& busy = world.Add({.cost = {4'096, 0}});
  const Client* copy = nullptr;
  for (int phase = 0; phase < 16; ++phase) {
    if (phase == 8) copy = &world.Add({.depth = 16, .apart_ms = 10});
    busy.apart_ms = 2 + phase % 2 * 3;
    world.Measure(5, 0);
    if (phase > 8) CHECK(copy->mibps > 0.7 * 16 * 1'000 / 10.8);
  }
}

TEST_CASE("a light flood whose own requests have become slow is not held back for that") {
  World world(0);
  Client& light = world.Add({.depth = 8, .cost = {4'096, 0}, .apart_ms = 2});
  world.Measure(5);
  light.apart_ms = 5;
  world.Add({.front_end = 1, .depth = 64, .apart_ms = 20});
  world.Measure(20, 0);
  CHECK(light.mibps == About(8 * 1'000 / 5.4 / 256));
}

TEST_CASE("a flood gives way also with few requests of middle size, or beside a harmless one") {
  const auto [depth, kib, harmless_kib] =
      GENERATE(table<int, double, double>({{3, 124, 0}, {1, 1'024, 4}, {1, 1'024, 1'024}}));
  CAPTURE(depth, kib, harmless_kib);
  World world(0);
  std::vector<const Client*> quiet;
  for (int i = 0; i < 20; ++i)
    quiet.push_back(&world.Add({.cost = {4'096, 0}, .think_ms = 90 + i}));
  if (harmless_kib > 0) world.Add({.depth = 16, .cost = {harmless_kib * 1'024, 0}, .apart_ms = 5});
  world.Measure(1, 15);
  world.Add({.depth = depth, .cost = {kib * 1'024, 0}, .blocks_ms = 5});
  world.Measure(30, 5);
  int delayed = 0;
  for (const Client* client : quiet) delayed += client->delayed;
  CHECK(delayed < 6'000 / 10);  // without pauses all are
}

TEST_CASE("no flood is held back for long for a busy client whose own requests have become slow") {
  World world(0);
  Client& busy = world.Add({.front_end = 1, .cost = {4'096, 0}});
  world.Measure(1, 70);
  busy.blocks_ms = 5;
  const Client& flood = world.Add({.depth = 8, .apart_ms = 5});
  world.Measure(10, 25);
  CHECK(flood.mibps > 0.7 * 8 * 1'000 / 5.4);
}

}  // namespace
}  // namespace openefs::traffic::simulated
