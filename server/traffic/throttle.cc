#include "server/traffic/throttle.h"

#include <algorithm>

namespace openefs::traffic {
namespace {

// A client that has been silent for so long is not at work.
constexpr int64_t kIdleNs = 1'000'000'000;
// Requests that take so long wait for something that is away, and put no load on anything.
constexpr int64_t kStalledNs = 1'000'000'000;

}  // namespace

void Throttle::SetGrant(const pb::GrantsResult::Grant& grant, int64_t now_ns) {
  bytes_.SetRate(grant.bytes_per_second(), now_ns);
  io_ns_.SetRate(grant.io_ns_per_second(), now_ns);
  if (std::exchange(window_, grant.window()) == grant.window()) return;
  for (auto& [id, lane] : lanes_) Place(id, lane);
}

int64_t Throttle::RatesWaitNs(int64_t now_ns) {
  return std::max(bytes_.WaitNs(now_ns), io_ns_.WaitNs(now_ns));
}

bool Throttle::HasRoom(const Lane& lane) const {
  return window_ == 0 || lane.stalled || lane.running < window_ + lane.spare.requests();
}

// Clients get equal shares of the rate that their requests need most. Tags count in bytes, because
// a time would lose its meaning when the rate changes.
double Throttle::WeightOf(const Cost& cost) const {
  return std::max(cost.bytes, io_ns_.SecondsOf(cost.io_ns) * bytes_.rate());
}

void Throttle::Begin(Lane& lane, const Cost& cost, int64_t now_ns) {
  virtual_time_ = std::max(virtual_time_, lane.tag);
  lane.tag = virtual_time_ + WeightOf(cost);
  ++lane.running;
  lane.moved_ns = now_ns;
  bytes_.Take(cost.bytes);
  io_ns_.Take(cost.io_ns);
}

void Throttle::Place(const LaneId& id, Lane& lane) {
  ready_.erase({lane.tag, id});
  if (lane.waiters.empty()) return;
  lane.held_back = lane.held_back || !HasRoom(lane);
  if (HasRoom(lane)) ready_.insert({lane.tag, id});
}

bool Throttle::TryBegin(const Request& request, int64_t now_ns) {
  Lane& lane = lanes_[LaneOf(request)];
  if (!ready_.empty() || !HasRoom(lane) || RatesWaitNs(now_ns) > 0) return false;
  Begin(lane, request.cost, now_ns);
  return true;
}

void Throttle::BeginAnyway(const Request& request, int64_t now_ns) {
  const LaneId id = LaneOf(request);
  Lane& lane = lanes_[id];
  ready_.erase({lane.tag, id});
  Begin(lane, request.cost, now_ns);
  Place(id, lane);
}

void Throttle::Wait(Waiter waiter) {
  const LaneId id = LaneOf(waiter.request);
  Lane& lane = lanes_[id];
  lane.waiters.push_back(std::move(waiter));
  Place(id, lane);
}

void Throttle::End(const Request& request, const Cost& actual, int64_t began_ns, int64_t now_ns) {
  const LaneId id = LaneOf(request);
  Lane& lane = lanes_.at(id);
  ready_.erase({lane.tag, id});
  lane.tag += WeightOf(actual) - WeightOf(request.cost);
  bytes_.Take(actual.bytes - request.cost.bytes);
  io_ns_.Take(actual.io_ns - request.cost.io_ns);
  --lane.running;
  lane.stalled = lane.stalled && now_ns - began_ns >= kStalledNs;
  lane.moved_ns = now_ns;
  lane.spare.Observe(now_ns - began_ns);
  Place(id, lane);
}

std::vector<Waiter> Throttle::TakeDue(int64_t now_ns) {
  std::vector<Waiter> due;
  while (!ready_.empty() && RatesWaitNs(now_ns) == 0) {
    const LaneId id = ready_.extract(ready_.begin()).value().second;
    Lane& lane = lanes_.at(id);
    due.push_back(std::move(lane.waiters.front()));
    lane.waiters.pop_front();
    Begin(lane, due.back().request.cost, now_ns);
    Place(id, lane);
  }
  return due;
}

std::vector<Waiter> Throttle::TakeOf(const void* connection) {
  std::vector<Waiter> taken;
  for (auto& [id, lane] : lanes_) {
    const size_t removed = lane.waiters.remove_if([&](Waiter& waiter) {
      if (waiter.connection != connection) return false;
      taken.push_back(std::move(waiter));
      return true;
    });
    if (removed > 0) Place(id, lane);
  }
  return taken;
}

void Throttle::Tick(int64_t now_ns, pb::ShareThroughput::Demand* demand) {
  absl::erase_if(lanes_, [now_ns](const auto& each) {
    const Lane& lane = each.second;
    return lane.running == 0 && lane.waiters.empty() && now_ns - lane.moved_ns >= kIdleNs;
  });
  uint32_t clients = 0;
  for (auto& [id, lane] : lanes_) {
    if (!id.second || !lanes_.contains({id.first, false})) ++clients;
    lane.spare.Adjust(std::exchange(lane.held_back, false));
    if (lane.running > 0 && now_ns - lane.moved_ns >= kStalledNs) lane.stalled = true;
    if (!lane.waiters.empty() && lane.waiters.front().still_waits)
      lane.waiters.front().still_waits();
    Place(id, lane);
  }
  demand->set_clients(clients);
  *demand->mutable_bytes() = bytes_.TakeUse(now_ns);
  *demand->mutable_io_ns() = io_ns_.TakeUse(now_ns);
}

}  // namespace openefs::traffic
