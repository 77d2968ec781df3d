#include "server/traffic/throttle.h"

#include <algorithm>

namespace openefs::traffic {
namespace {

// A client that has been silent for so long is not at work.
constexpr int64_t kIdleNs = 1'000'000'000;
// More clients than one front-end serves of a file system. A further one comes back as a new lane.
constexpr size_t kMostIdleTags = 16'384;
// Metered bytes of a request that keeps disks and processors busy for long by itself.
constexpr double kLargeBytes = 128 << 10;
// How much of the shares that they have left unused all clients together may make up for, while the
// others wait: two of the largest requests.
constexpr double kMostLagBytes = 2 << 20;
// Small requests overtake only while the rate is overdrawn by less than that.
constexpr double kMostDebtBytes = kMostLagBytes;
// A debt is paid in parts, so that others have their turns between them.
constexpr double kInstalmentBytes = 256 << 10;
// Each debt takes a client's share until it is paid, also when its client has gone.
constexpr size_t kMostDebtors = 16;
// Linux connects again after three seconds.
constexpr int64_t kTurnKeptNs = 30'000'000'000;

pb::ShareThroughput::Use TakeUse(Pacer& pacer, int64_t now_ns) {
  pb::ShareThroughput::Use use;
  use.set_exhausted(pacer.WaitNs(now_ns) > 0);
  use.set_used(static_cast<uint64_t>(pacer.TakePaid(now_ns)));
  return use;
}

// READs and WRITEs are mostly as large as they may be. A listing seldom is.
Cost LikelyCost(const Request& request) {
  constexpr double kSmallRequestBytes = 4 << 10;
  return {request.has_data ? request.cost.bytes : kSmallRequestBytes, request.cost.io_ns};
}

}  // namespace

void Throttle::SetRates(const pb::GrantsResult::Grant& grant, int64_t now_ns) {
  bytes_.SetRate(grant.bytes_per_second(), now_ns);
  io_ns_.SetRate(grant.io_ns_per_second(), now_ns);
}

Throttle::Lane& Throttle::FindOrAdd(const LaneId& id) {
  const auto [found, is_added] = lanes_.try_emplace(id);
  Lane& lane = found->second;
  if (!is_added) return lane;
  const auto remembered = idle_tags_.extract(id);
  lane.is_new = remembered.empty();
  lane.tag = lane.is_new ? virtual_time_ : remembered.mapped();
  return lane;
}

int64_t Throttle::RatesWaitNs(int64_t now_ns) {
  return std::max(bytes_.WaitNs(now_ns), io_ns_.WaitNs(now_ns));
}

// Clients get equal shares of the rate that their requests need most. Tags count in bytes, because
// a time would lose its meaning when the rate changes.
double Throttle::WeightOf(const Cost& cost) const {
  return std::max(cost.bytes, io_ns_.SecondsOf(cost.io_ns) * bytes_.rate());
}

// The rates pay `cost`, and the lane's tag what it is `likely` to come to.
void Throttle::Charge(Lane& lane, const Cost& cost, const Cost& likely, int64_t now_ns) {
  virtual_time_ = std::max(virtual_time_, lane.tag);
  lane.tag = std::max(lane.tag, virtual_time_ - kMostLagBytes) + WeightOf(likely);
  // New lanes begin at the virtual time. Unless they advance it too, a stream of them would keep
  // all others from their turns.
  if (std::exchange(lane.is_new, false) && !ready_.empty()) {
    lane.advances = 1 / static_cast<double>(std::max(ready_.size() + 1, contenders_));
  }
  lane.moved_ns = now_ns;
  bytes_.Take(cost.bytes);
  io_ns_.Take(cost.io_ns);
}

void Throttle::Begin(Lane& lane, const Request& request, int64_t now_ns) {
  Charge(lane, request.cost, LikelyCost(request), now_ns);
  ++lane.running;
}

void Throttle::SetOwed(Lane& lane, const Cost& owed) {
  if (lane.owed.bytes > 0) --debtors_;
  lane.owed = owed;
  if (lane.owed.bytes > 0) ++debtors_;
}

void Throttle::Repay(Lane& lane, int64_t now_ns) {
  const double part = std::min(kInstalmentBytes / lane.owed.bytes, 1.0);
  const Cost instalment = {lane.owed.bytes * part, lane.owed.io_ns * part};
  Charge(lane, instalment, instalment, now_ns);
  SetOwed(lane, {lane.owed.bytes * (1 - part), lane.owed.io_ns * (1 - part)});
}

void Throttle::Place(const LaneId& id, Lane& lane) {
  ready_.erase({lane.finish, id});
  const bool waits = !lane.waiters.empty();
  // The turn of a held request closes its connection, and the replies of others would be lost.
  const bool must_be_last = waits && lane.waiters.front().request.is_held && lane.running > 0;
  if (lane.owed.bytes > 0) {
    lane.finish = lane.tag + std::min(lane.owed.bytes, kInstalmentBytes);
  } else if (waits && !must_be_last) {
    lane.finish = lane.tag + WeightOf(LikelyCost(lane.waiters.front().request));
  } else {
    return;
  }
  ready_.insert({lane.finish, id});
}

// Otherwise a client with one small request at a time would get one turn for each large request of
// the others, however small a part of its share that is.
bool Throttle::MayOvertake(const Lane& lane, const Request& request, int64_t now_ns) {
  const Cost cost = LikelyCost(request);
  const double debt_bytes = static_cast<double>(bytes_.WaitNs(now_ns)) / 1e9 * bytes_.rate();
  return lane.waiters.empty() && lane.owed.bytes == 0 && cost.bytes < kLargeBytes &&
         lane.tag + WeightOf(cost) <= virtual_time_ && debt_bytes < kMostDebtBytes &&
         io_ns_.WaitNs(now_ns) == 0;
}

bool Throttle::TryBegin(const Request& request, int64_t now_ns) {
  Lane& lane = FindOrAdd(LaneOf(request));
  if (lane.waiters.empty()) {
    lane.tag = std::max(lane.tag, virtual_time_ - kMostLagBytes / static_cast<double>(laggards_));
  }
  const bool others_wait = !ready_.empty() || RatesWaitNs(now_ns) > 0;
  if (others_wait && !MayOvertake(lane, request, now_ns)) return false;
  Begin(lane, request, now_ns);
  return true;
}

void Throttle::Owe(uint64_t client, const Cost& cost) {
  const LaneId id = {client, true};
  Lane& lane = FindOrAdd(id);
  SetOwed(lane, {lane.owed.bytes + cost.bytes, lane.owed.io_ns + cost.io_ns});
  Place(id, lane);
}

bool Throttle::MayOwe(uint64_t client) const {
  const auto lane = lanes_.find({client, true});
  return debtors_ < kMostDebtors && (lane == lanes_.end() || lane->second.owed.bytes == 0);
}

// Without this, hosts that keep others in debt would keep all changes of NFSv4.0 from running.
bool Throttle::KeepTurn(const Request& held, int64_t now_ns) {
  if (debtors_ == 0 || kept_turns_.size() >= kMostIdleTags) return false;
  KeptTurn& kept = kept_turns_[held.client];
  if (kept.until_ns > now_ns && kept.cost.bytes >= held.cost.bytes) return false;
  kept = {held.cost, now_ns + kTurnKeptNs};
  return true;
}

bool Throttle::TryKeptTurn(Request* request, int64_t now_ns) {
  const auto kept = kept_turns_.find(request->client);
  if (kept == kept_turns_.end() || kept->second.until_ns <= now_ns ||
      kept->second.cost.bytes < request->cost.bytes) {
    return false;
  }
  request->cost = kept_turns_.extract(kept).mapped().cost;
  request->has_data = true;  // the lane that has paid
  Lane& lane = FindOrAdd(LaneOf(*request));
  ++lane.running;
  lane.moved_ns = now_ns;
  Place(LaneOf(*request), lane);
  return true;
}

void Throttle::Wait(Waiter waiter) {
  const LaneId id = LaneOf(waiter.request);
  Lane& lane = FindOrAdd(id);
  lane.waiters.push_back(std::move(waiter));
  Place(id, lane);
}

void Throttle::End(const Request& request, const Cost& used, int64_t now_ns) {
  const Cost actual = request.is_held && KeepTurn(request, now_ns) ? request.cost : used;
  const LaneId id = LaneOf(request);
  Lane& lane = lanes_.at(id);
  lane.tag += WeightOf(actual) - WeightOf(LikelyCost(request));
  virtual_time_ += WeightOf(actual) * std::exchange(lane.advances, 0);
  lane.wanted.Spend(actual);
  bytes_.Take(actual.bytes - request.cost.bytes);
  io_ns_.Take(actual.io_ns - request.cost.io_ns);
  --lane.running;
  lane.moved_ns = now_ns;
  Place(id, lane);
}

int64_t Throttle::DueInNs(int64_t now_ns) { return ready_.empty() ? 0 : RatesWaitNs(now_ns); }

std::vector<Waiter> Throttle::TakeDue(int64_t now_ns) {
  std::vector<Waiter> due;
  while (!ready_.empty() && RatesWaitNs(now_ns) == 0) {
    const LaneId id = ready_.extract(ready_.begin()).value().second;
    Lane& lane = lanes_.at(id);
    if (lane.owed.bytes > 0) {
      Repay(lane, now_ns);
    } else {
      due.push_back(std::move(lane.waiters.front()));
      lane.waiters.pop_front();
      Begin(lane, due.back().request, now_ns);
    }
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

Cost Throttle::WantedBy(const Lane& lane) {
  Cost waiting = lane.owed;
  if (!lane.waiters.empty()) {
    const Cost each = LikelyCost(lane.waiters.front().request);
    const auto count = static_cast<double>(lane.waiters.size());
    waiting.bytes += count * each.bytes;
    waiting.io_ns += count * each.io_ns;
  }
  return lane.wanted.PerSecond(waiting);
}

void Throttle::TellUse(int64_t now_ns, pb::ShareThroughput::Demand* demand) {
  *demand->mutable_bytes() = TakeUse(bytes_, now_ns);
  *demand->mutable_io_ns() = TakeUse(io_ns_, now_ns);
  if (bytes_.rate() == 0 && io_ns_.rate() == 0) return;
  absl::flat_hash_map<uint64_t, size_t> places;  // by client
  std::vector<double> bytes;
  std::vector<double> io_ns;
  for (const auto& [id, lane] : lanes_) {
    const size_t place = places.try_emplace(id.first, places.size()).first->second;
    bytes.resize(places.size());
    io_ns.resize(places.size());
    const Cost wanted = WantedBy(lane);
    bytes[place] += wanted.bytes;
    io_ns[place] += wanted.io_ns;
  }
  TellModestClients(std::move(bytes), bytes_.rate(), demand->mutable_bytes());
  TellModestClients(std::move(io_ns), io_ns_.rate(), demand->mutable_io_ns());
}

void Throttle::RemoveIdleLanes(int64_t now_ns) {
  absl::erase_if(lanes_, [&](const auto& each) {
    const auto& [id, lane] = each;
    const bool is_idle = lane.running == 0 && lane.waiters.empty() && lane.owed.bytes == 0 &&
                         now_ns - lane.moved_ns >= kIdleNs;
    if (is_idle && idle_tags_.size() < kMostIdleTags) idle_tags_[id] = lane.tag;
    return is_idle;
  });
  absl::erase_if(kept_turns_, [&](const auto& each) { return each.second.until_ns <= now_ns; });
  if (ready_.empty() && RatesWaitNs(now_ns) == 0) idle_tags_.clear();
  absl::erase_if(idle_tags_, [this](const auto& each) { return each.second <= virtual_time_; });
}

void Throttle::CountLanes() {
  contenders_ = idle_tags_.size();
  size_t laggards = 0;
  for (const auto& [id, lane] : lanes_) {
    ++(lane.tag > virtual_time_ || !lane.waiters.empty() ? contenders_ : laggards);
  }
  laggards_ = std::max<size_t>(laggards, 1);
}

void Throttle::Tick(int64_t now_ns, pb::ShareThroughput::Demand* demand) {
  RemoveIdleLanes(now_ns);
  CountLanes();
  uint32_t clients = 0;
  for (auto& [id, lane] : lanes_) {
    const bool waits = !lane.waiters.empty();
    lane.wanted.Tick(waits || lane.owed.bytes > 0);
    if (waits && lane.waiters.front().still_waits) lane.waiters.front().still_waits();
    Place(id, lane);
    if (id.second || !lanes_.contains({id.first, true})) ++clients;  // once for its two lanes
  }
  demand->set_clients(clients);
  TellUse(now_ns, demand);
  is_overdrawn_ = RatesWaitNs(now_ns) > 0;
}

}  // namespace openefs::traffic
