// Front-ends' throttles and the leader's table together, in virtual time.
#include "common/metering/throughput.h"
#include <catch2/catch.hpp>
#include <cmath>
#include <deque>
#include <map>
#include <optional>
#include "common/random.h"
#include "metadata/service/throughput_table.h"
#include "server/traffic/throttle.h"

namespace openefs::traffic {
namespace {

using metering::kMiB;
constexpr int64_t kMs = 1'000'000;
constexpr int64_t kReportMs = 4'000;  // front-ends report what they have metered

struct Client {
  uint64_t front_end = 0;
  std::string access_point = {};
  int depth = 1;  // requests that it has under way
  Cost cost = {kMiB, 0};
  int64_t think_ms = 0;
  int64_t blocks_ms = 0;     // each of its requests holds up the whole queue for so long
  bool scatters = false;     // its requests take long now and then, whatever the queue holds
  double listing_bytes = 0;  // not 0: its requests have no data, and are charged so much in advance

  double mibps = 0;  // of the last measurement
  int64_t longest_ms = 0;
  int delayed = 0;  // requests that took more than a millisecond
};

// Behind the front-ends stands one queue, of which `served_per_ms` requests end in a millisecond.
class World {
 public:
  explicit World(double provisioned_mibps) { Provision(provisioned_mibps); }

  void Provision(double mibps) {
    throughput_.set_mode(pb::Throughput::PROVISIONED);
    throughput_.set_provisioned_mibps(mibps);
    throughput_.set_limits(mibps > 0 ? pb::Throughput::ENFORCED : pb::Throughput::NOT_ENFORCED);
  }

  void Burst(uint64_t standard_bytes, uint64_t credit_bytes) {
    throughput_.set_mode(pb::Throughput::BURSTING);
    balance_ = {.standard_bytes = standard_bytes, .credit_bytes = credit_bytes};
  }

  Client& Add(Client client) {
    for (int i = 0; i < client.depth; ++i)
      arrivals_.emplace(now_ms_ + clients_.size() * 7, clients_.size());
    return clients_.emplace_back(std::move(client));
  }

  // MiB/s of all clients, after they have settled.
  double Measure(int seconds = 20, int settle_seconds = 3) {
    for (int i = 0; i < settle_seconds * 1'000; ++i) Step();
    for (Client& client : clients_) client.mibps = client.longest_ms = client.delayed = 0;
    for (int i = 0; i < seconds * 1'000; ++i) Step();
    double sum = 0;
    for (Client& client : clients_) sum += client.mibps /= seconds;
    return sum;
  }

  void Elect() { leader.emplace().Reset(now_ms_); }

  std::optional<metadata::ThroughputTable> leader{std::in_place};
  std::map<std::string, pb::Rates> rates;
  size_t served_per_ms = 64;

 private:
  struct Running {
    uint64_t client;
    int64_t came_ms, began_ms;
  };

  Throttle& ThrottleOf(uint64_t id) {
    const auto [flow, is_new] =
        flows_.try_emplace({clients_[id].front_end, clients_[id].access_point});
    pb::GrantsResult::Grant first;
    first.set_bytes_per_second(metering::PermittedRate(throughput_, 0, 0));
    if (is_new) flow->second.SetRates(first, now_ms_ * kMs);
    return flow->second;
  }

  Request RequestOf(uint64_t id) const {
    const Client& client = clients_[id];
    if (client.listing_bytes == 0) return {id, true, client.cost};
    return {id, false, {client.listing_bytes, 0}};
  }

  void Send(uint64_t id) {
    const Request request = RequestOf(id);
    const auto go = [this, id, came_ms = now_ms_](bool) {
      running_.push_back({id, came_ms, now_ms_});
    };
    if (ThrottleOf(id).TryBegin(request, now_ms_ * kMs)) return go(true);
    ThrottleOf(id).Wait({request, nullptr, go});
  }

  // Pareto's distribution: the 99th percentile is 9 ms, as on a host that others share.
  int64_t ScatterNs() {
    const double chance = static_cast<double>(random_.Next64() % 100'000 + 1) / 100'000;
    return std::llround((1 / std::sqrt(chance) - 1) * kMs);
  }

  void End(const Running& ended) {
    Client& client = clients_[ended.client];
    const int64_t began_ns = ended.began_ms * kMs - (client.scatters ? ScatterNs() : 0);
    ThrottleOf(ended.client).End(RequestOf(ended.client), client.cost, began_ns, now_ms_ * kMs);
    client.mibps += client.cost.bytes / kMiB;
    unreported_bytes_ += static_cast<uint64_t>(client.cost.bytes);
    client.longest_ms = std::max(client.longest_ms, now_ms_ - ended.came_ms);
    client.delayed += now_ms_ - ended.came_ms > 1;
    arrivals_.emplace(now_ms_ + client.think_ms, ended.client);
  }

  void Share(uint64_t front_end, const std::string& access_point, Throttle& throttle) {
    if (throttle.idle()) return;
    pb::ShareThroughput share;
    share.set_front_end(front_end);
    share.set_elapsed_ms(100);
    pb::ShareThroughput::Demand* demand = share.add_demands();
    demand->set_access_point(access_point);
    *demand->mutable_throughput() = throughput_;
    *demand->mutable_access_point_rates() = rates[access_point];
    throttle.Tick(now_ms_ * kMs, demand);
    if (!leader.has_value()) return;
    const auto answer = leader->Share(
        share, [this](FileSystemId) { return balance_; }, now_ms_);
    for (const auto& grant : answer.grants()) {
      throttle.SetRates(grant, now_ms_ * kMs);
      throttle.SetWindows(grant);
    }
  }

  void Step() {
    if (++now_ms_ % kReportMs == 0) {
      balance_.credit_bytes =
          metering::CreditsAfter(balance_.credit_bytes, balance_.standard_bytes, kReportMs,
                                 std::exchange(unreported_bytes_, 0));
    }
    for (size_t i = 0; i < served_per_ms && !running_.empty(); ++i, running_.pop_front()) {
      if (blocked_ms_++ < clients_[running_.front().client].blocks_ms) break;
      blocked_ms_ = 0;
      End(running_.front());
    }
    while (!arrivals_.empty() && arrivals_.begin()->first <= now_ms_)
      Send(arrivals_.extract(arrivals_.begin()).mapped());
    for (auto& [key, throttle] : flows_) {
      for (Waiter& waiter : throttle.TakeDue(now_ms_ * kMs)) waiter.go(true);
      if ((now_ms_ + key.first * 37) % 100 == 0) Share(key.first, key.second, throttle);
    }
  }

  int64_t now_ms_ = 1'000;
  int64_t blocked_ms_ = 0;
  SeededRandom random_{1};
  pb::Throughput throughput_;
  metadata::ThroughputTable::Balance balance_;
  uint64_t unreported_bytes_ = 0;
  std::deque<Client> clients_;
  std::map<std::pair<uint64_t, std::string>, Throttle> flows_;
  std::multimap<int64_t, uint64_t> arrivals_;
  std::deque<Running> running_;
};

Approx About(double value) { return Approx(value).epsilon(0.05); }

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
      throttle.End(waiter.request, waiter.request.cost, now_ns, now_ns);
      turns += waiter.request.client == kSteady;
      ask(waiter.request.client == kSteady ? kSteady : ++newest);
    }
    pb::ShareThroughput::Demand demand;
    if (now_ns % (100 * kMs) == 0) throttle.Tick(now_ns, &demand);
  }
  CHECK(turns > 25);  // each of the others has had one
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
  world.Measure(30);
  int delayed = 0;
  for (const Client* client : quiet) delayed += client->delayed;
  CHECK(delayed < 6'000 / 25);  // without pauses all are
  CHECK(flood->mibps > 200.0 / 64);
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

}  // namespace openefs::traffic
