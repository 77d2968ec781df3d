// How clients share a rate.
#include <catch2/catch.hpp>
#include <optional>

#include "tests/server/traffic/throttle_world.h"

namespace openefs::traffic::simulated {
namespace {

TEST_CASE("clients get equal shares however they ask, and what one leaves goes to the others") {
  World world(100);
  const Client& deep = world.Add({.depth = 64});
  const Client& small = world.Add({.depth = 16, .cost = {64 << 10, 0}});
  const Client& elsewhere = world.Add({.front_end = 1});
  const Client& modest = world.Add({.front_end = 2, .think_ms = 99});
  CHECK(world.Measure() == About(100));
  CHECK(modest.longest_ms == 1);
  for (const Client* client : {&deep, &small, &elsewhere}) CHECK(client->mibps == About(30));
}

TEST_CASE("clients that pause between their requests get no more than their share") {
  const auto [count, bytes] = GENERATE(table<int, double>({{16, kMiB}, {400, 64 << 10}}));
  CAPTURE(count);
  World world(10);
  const Client& steady = world.Add({.depth = 2, .cost = {4 << 10, 0}});
  std::vector<const Client*> pausing;
  for (int i = 0; i < count; ++i) {
    pausing.push_back(&world.Add({.cost = {bytes, 0}, .think_ms = 1'200}));
  }
  CHECK(world.Measure(60, 10) == About(10));
  const double share = 10.0 / (count + 1);
  CHECK(steady.mibps > 0.85 * share);  // it also gets what the others leave while they pause
  for (const Client* client : pausing) CHECK(client->mibps == Approx(share).epsilon(0.15));
}

TEST_CASE("small requests do not wait for a turn of every large writer") {
  const int writers = GENERATE(1, 64);
  CAPTURE(writers);
  World world(20);
  for (int i = 0; i < writers; ++i) world.Add({.depth = 4});
  const Client& small = world.Add({.cost = {4 << 10, 0}, .think_ms = 19});
  CHECK(world.Measure(40, 10) == About(20));
  CHECK(small.mibps == About(50 * 4.0 / 1'024));  // all that it asks for
  CHECK(small.longest_ms <= 100);
}

TEST_CASE("clients that have used little and then turn busy do not stop the others") {
  World world(1);
  const Client& steady = world.Add({.cost = {16 << 10, 0}});
  std::vector<Client*> workers;
  for (int i = 0; i < 20; ++i)
    workers.push_back(&world.Add({.cost = {4 << 10, 0}, .think_ms = 700}));
  world.Measure(10);
  for (Client* worker : workers) worker->think_ms = 0;
  CHECK(world.Measure(60, 0) == About(1));
  CHECK(steady.mibps == Approx(1.0 / 21).epsilon(0.15));
  CHECK(steady.longest_ms < 4'000);  // with 2 MiB for each of them it would be 40 s
}

TEST_CASE("listings that cost less than they were charged do not change the others' shares") {
  World world(1);
  const Client& small = world.Add({.depth = 2, .cost = {16 << 10, 0}});
  const Client& large = world.Add({.cost = {512 << 10, 0}});
  for (int i = 0; i < 30; ++i) {
    world.Add({.cost = {4 << 10, 0}, .think_ms = 1'300, .listing_bytes = 341 << 10});
  }
  CHECK(world.Measure(120, 10) == About(1));
  CHECK(small.mibps == Approx(large.mibps).epsilon(0.15));
}

TEST_CASE("a busy client gets no more for the quiet ones of its front-end or access point") {
  const bool by_access_point = GENERATE(false, true);
  const auto [bytes, pollers] =
      GENERATE(table<double, int>({{64 << 10, 20}, {kMiB, 20}, {64 << 10, 250}}));
  CAPTURE(by_access_point, bytes, pollers);
  World world(2);
  const std::string point = by_access_point ? "web" : "";
  const Client& beside = world.Add({.access_point = point, .cost = {bytes, 0}});
  const Client& apart = world.Add({.front_end = by_access_point ? 0u : 1u, .cost = {bytes, 0}});
  for (int i = 0; i < pollers; ++i) {
    world.Add({.access_point = point, .cost = {4 << 10, 0}, .think_ms = 800 + i});
  }
  CHECK(world.Measure(120, 10) == About(2));
  CHECK(beside.mibps == Approx(apart.mibps).epsilon(0.15));
}

TEST_CASE("a stream of new clients keeps no other one from its turns") {
  Throttle throttle;
  pb::GrantsResult::Grant grant;
  grant.set_bytes_per_second(kMiB);
  throttle.SetRates(grant, 0);
  const auto ask = [&](uint64_t client) {
    throttle.Wait({{client, false, {4 << 10, 0}}, nullptr, nullptr});
  };
  constexpr uint64_t kSteady = UINT64_MAX;
  uint64_t newest = 0;
  while (newest < 10) ask(++newest);
  ask(kSteady);
  int turns = 0;
  for (int64_t now_ns = 0; now_ns < 10'000 * kMs; now_ns += kMs) {
    for (const Waiter& waiter : throttle.TakeDue(now_ns)) {
      throttle.End(waiter.request, waiter.request.cost, now_ns);
      turns += waiter.request.client == kSteady;
      ask(waiter.request.client == kSteady ? kSteady : ++newest);
    }
    pb::ShareThroughput::Demand demand;
    if (now_ns % (100 * kMs) == 0) throttle.Tick(now_ns, &demand);
  }
  CHECK(turns > 25);  // each of the others has had one
}

TEST_CASE("what a client owes is paid from its own share") {
  Throttle throttle;
  pb::GrantsResult::Grant grant;
  grant.set_bytes_per_second(kMiB);
  throttle.SetRates(grant, 0);
  const Request write{1, true, {kMiB, 0}};
  const Request others{2, false, {4096, 0}};
  for (int i = 0; i < 64; ++i) throttle.Owe(write.client, write.cost);
  REQUIRE(throttle.TakeDue(0).empty());
  throttle.Wait({write, nullptr, nullptr});
  throttle.Wait({others, nullptr, nullptr});
  std::map<uint64_t, double> began_s;
  pb::ShareThroughput::Demand demand;
  for (int64_t ms = 0; ms < 70'000; ms += 100) {
    for (const Waiter& due : throttle.TakeDue(ms * kMs)) began_s[due.request.client] = ms / 1e3;
    throttle.Tick(ms * kMs, &demand);
  }
  CHECK(began_s.at(others.client) < 0.5);
  CHECK(began_s.at(write.client) == About(64));
}

TEST_CASE("hosts that write without a turn and leave get no more than the rate, nor all of it") {
  constexpr int kSeconds = 200;
  constexpr uint64_t kHonest = 1;
  Throttle throttle;
  pb::GrantsResult::Grant grant;
  grant.set_bytes_per_second(kMiB);
  throttle.SetRates(grant, 0);
  int of_leavers = 0;
  int of_honest = 0;
  std::optional<int64_t> resend_ms = 5'000;  // nothing while its write is held
  pb::ShareThroughput::Demand demand;
  for (int64_t ms = 0; ms < kSeconds * 1'000; ms += 100) {
    for (auto host = static_cast<uint64_t>(ms + 2); throttle.MayOwe(host); ++host, ++of_leavers) {
      throttle.Owe(host, {kMiB, 0});
    }
    if (Request write{kHonest, true, {kMiB, 0}}; resend_ms == ms) {
      if (throttle.TryKeptTurn(&write, ms * kMs)) {
        throttle.End(write, write.cost, ms * kMs);
        ++of_honest;
      }
      throttle.Wait({{.client = kHonest, .has_data = true, .cost = {kMiB, 0}, .is_held = true},
                     nullptr,
                     nullptr});
      resend_ms.reset();
    }
    for (const Waiter& held : throttle.TakeDue(ms * kMs)) {
      throttle.End(held.request, {4096, 0}, ms * kMs);
      resend_ms = ms + 3'000;  // as Linux connects again
    }
    throttle.Tick(ms * kMs, &demand);
  }
  CHECK(of_leavers + of_honest >= kSeconds);
  CHECK(of_leavers + of_honest <= kSeconds + 20);
  CHECK(of_honest >= kSeconds / 25);  // one share of 17, but for the time without a connection
}

// Sixteen hosts owe 16 s of the rate. Client 100 waits behind them.
struct BehindDebts {
  BehindDebts() {
    pb::GrantsResult::Grant grant;
    grant.set_bytes_per_second(4 * kMiB);
    throttle.SetRates(grant, 0);
    for (uint64_t host = 1; host <= 16; ++host) throttle.Owe(host, {4 * kMiB, 0});
  }

  void Hold(double bytes) {
    throttle.Wait(
        {{.client = 100, .has_data = true, .cost = {bytes, 0}, .is_held = true}, nullptr, nullptr});
  }

  // The number of held requests that have their turn in that time.
  int Pass(int seconds) {
    int turns = 0;
    for (const int64_t end_ns = now_ns + seconds * 1'000 * kMs; now_ns < end_ns;
         now_ns += 100 * kMs) {
      for (const Waiter& held : throttle.TakeDue(now_ns)) {
        throttle.End(held.request, {4096, 0}, now_ns);
        ++turns;
      }
      pb::ShareThroughput::Demand demand;
      throttle.Tick(now_ns, &demand);
    }
    return turns;
  }

  Throttle throttle;
  Request write{100, true, {kMiB, 0}};
  int64_t now_ns = 0;
};

TEST_CASE_METHOD(BehindDebts, "a kept turn outlasts the debts and a smaller turn") {
  Hold(kMiB);
  Hold(4096);
  REQUIRE(Pass(25) == 2);
  CHECK(throttle.TryKeptTurn(&write, now_ns));
  CHECK_FALSE(throttle.TryKeptTurn(&write, now_ns));
}

TEST_CASE_METHOD(BehindDebts, "a kept turn cannot be saved up") {
  Hold(kMiB);
  REQUIRE(Pass(10) == 1);
  CHECK_FALSE(throttle.TryKeptTurn(&write, now_ns + 30'000 * kMs));
}

TEST_CASE_METHOD(BehindDebts, "a held request has no turn while one runs on a kept turn") {
  Hold(kMiB);
  REQUIRE(Pass(10) == 1);
  REQUIRE(throttle.TryKeptTurn(&write, now_ns));
  Hold(4096);
  CHECK(Pass(3) == 0);
  throttle.End(write, write.cost, now_ns);
  CHECK(Pass(3) == 1);
}

}  // namespace
}  // namespace openefs::traffic::simulated
