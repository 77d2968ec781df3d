// Front-ends' throttles and the leader's table together, in virtual time.
#pragma once

#include <catch2/catch.hpp>
#include <cmath>
#include <deque>
#include <map>
#include <optional>
#include "common/fair_queue.h"
#include "common/metering/throughput.h"
#include "common/random.h"
#include "metadata/service/throughput_table.h"
#include "server/traffic/throttle.h"

namespace openefs::traffic::simulated {

using metering::kMiB;
inline constexpr int64_t kMs = 1'000'000;
inline constexpr int64_t kReportMs = 4'000;  // front-ends report what they have metered

struct Client {
  uint64_t front_end = 0;
  std::string access_point = {};
  int depth = 1;  // requests that it has under way
  Cost cost = {kMiB, 0};
  int64_t think_ms = 0;
  int64_t blocks_ms = 0;     // each of its requests holds up the whole queue for so long
  double listing_bytes = 0;  // not 0: its requests have no data, and are charged so much in advance
  double apart_ms = 0;   // not 0: its requests stand in no queue, and take half to twice as long
  int64_t works_ms = 0;  // not 0: it works for so long and then rests for five times as long

  double mibps = 0;  // of the last measurement
  int64_t longest_ms = 0;
};

// Behind the front-ends stands one fair queue, of which `served_per_ms` requests end in a
// millisecond.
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
    for (Client& client : clients_) client.mibps = client.longest_ms = 0;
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
    int64_t came_ms;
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
    if (client.listing_bytes != 0) return {id, false, {client.listing_bytes, 0}};
    return {id, true, client.cost};
  }

  void Begin(const Running& request) {
    const double apart_ms = clients_[request.client].apart_ms;
    const BelowGuarantee below = below_guarantee_[clients_[request.client].access_point];
    if (apart_ms == 0)
      return running_.Push({1, request.client, TrafficClass::kClient, below}, request);
    const double times = std::exp2(static_cast<double>(random_.Next64() % 201) / 100 - 1);
    apart_.emplace(now_ms_ + std::llround(apart_ms * times), request);
  }

  // The clients of each front-end have their own time of rest.
  int64_t NextRequestMs(const Client& client) const {
    const int64_t at_ms = now_ms_ + client.think_ms;
    if (client.works_ms == 0) return at_ms;
    const int64_t phase_ms =
        (at_ms + static_cast<int64_t>(client.front_end) * 560) % (6 * client.works_ms);
    return phase_ms < client.works_ms ? at_ms : at_ms + 6 * client.works_ms - phase_ms;
  }

  void Send(uint64_t id) {
    const Request request = RequestOf(id);
    const auto go = [this, id, came_ms = now_ms_](bool) { Begin({id, came_ms}); };
    if (ThrottleOf(id).TryBegin(request, now_ms_ * kMs)) return go(true);
    ThrottleOf(id).Wait({request, nullptr, go});
  }

  void End(const Running& ended) {
    Client& client = clients_[ended.client];
    ThrottleOf(ended.client).End(RequestOf(ended.client), client.cost, now_ms_ * kMs);
    client.mibps += client.cost.bytes / kMiB;
    unreported_bytes_ += static_cast<uint64_t>(client.cost.bytes);
    client.longest_ms = std::max(client.longest_ms, now_ms_ - ended.came_ms);
    arrivals_.emplace(NextRequestMs(client), ended.client);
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
      below_guarantee_[access_point].access_point = grant.access_point_below_guarantee();
    }
  }

  void Step() {
    if (++now_ms_ % kReportMs == 0) {
      balance_.credit_bytes =
          metering::CreditsAfter(balance_.credit_bytes, balance_.standard_bytes, kReportMs,
                                 std::exchange(unreported_bytes_, 0));
    }
    for (size_t i = 0; i < served_per_ms && !running_.empty(); ++i, running_.Pop()) {
      if (blocked_ms_++ < clients_[running_.front().client].blocks_ms) break;
      blocked_ms_ = 0;
      End(running_.front());
    }
    while (!apart_.empty() && apart_.begin()->first <= now_ms_)
      End(apart_.extract(apart_.begin()).mapped());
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
  std::map<std::string, BelowGuarantee> below_guarantee_;  // by access point
  FairQueue<Running> running_;
  std::multimap<int64_t, Running> apart_;  // by their end
};

inline Approx About(double value) { return Approx(value).epsilon(0.05); }

}  // namespace openefs::traffic::simulated
