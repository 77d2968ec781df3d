#include "server/traffic/throttle.h"

#include <algorithm>
#include "common/limits.h"
#include "common/metering/flood_weight.h"

namespace openefs::traffic {
namespace {

// A client that has been silent for so long is not at work.
constexpr int64_t kIdleNs = 1'000'000'000;
// More clients than one front-end serves of a file system. A further one comes back as a new lane.
constexpr size_t kMostIdleTags = 16'384;
// Requests that take so long wait for something that is away, and put no load on anything.
constexpr int64_t kStalledNs = 1'000'000'000;
// A client floods when it has so many metered bytes under way at tick after tick: four small
// requests, or one larger one after the other.
constexpr double kFloodBytes = 16 << 10;
// A tick sees one moment, so a lane's weight is its recent peak.
constexpr double kWeightKeptPerTick = 0.9;
// A client that writes files of all sizes has a heavy phase every few seconds. Its weight in those
// is remembered for one or two times this many ticks.
constexpr uint64_t kTicksOfPhases = 50;
// A client is busy if it has a request running for this part of the time.
constexpr double kBusyPart = 0.5;
// Requests follow each other if the gap is less than so many times what the first one took.
constexpr int64_t kLongestGap = 3;
// A tick with kFloodBytes under way earns points, and any other costs one. So a client floods from
// its second tick on, and goes on doing so through the gaps between bursts.
constexpr int kPointsOfTick = 4;
constexpr int kFloodPoints = 6;
constexpr int kMostPoints = 20;
// A client at its limit does not become a flood by an election or a slow sync.
constexpr int kLimitedTicks = 30;
// A client that changes something at least so often is in a phase of changes.
constexpr int kChangingTicks = 2;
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
constexpr double kTickNs = 100e6;
// Timers count in milliseconds, so shorter pauses are put together.
constexpr int64_t kShortestPauseNs = 2'000'000;
constexpr double kLongestPauseNs = 500e6;
// A request that is refused at once has taken so long to receive all the same.
constexpr double kLeastNsPerByte = 1;

pb::ShareThroughput::Use TakeUse(Pacer& pacer, int64_t now_ns) {
  pb::ShareThroughput::Use use;
  use.set_exhausted(pacer.WaitNs(now_ns) > 0);
  use.set_used(static_cast<uint64_t>(pacer.TakePaid(now_ns)));
  return use;
}

// In metered bytes. READs and WRITEs are mostly as large as they may be. A listing seldom is, so
// requests without data go by what one of them has cost.
double SizeOf(const Request& request, double known_bytes) {
  return request.has_data ? request.cost.bytes : known_bytes;
}

Cost LikelyCost(const Request& request) {
  return {SizeOf(request, metering::kSmallRequestBytes), request.cost.io_ns};
}

}  // namespace

void Throttle::SetRates(const pb::GrantsResult::Grant& grant, int64_t now_ns) {
  bytes_.SetRate(grant.bytes_per_second(), now_ns);
  io_ns_.SetRate(grant.io_ns_per_second(), now_ns);
}

void Throttle::SetWindows(const pb::GrantsResult::Grant& grant) {
  disturbed_ = grant.disturbed();
  heaviest_flood_ = static_cast<double>(grant.heaviest_flood());
  usual_.SetBesideFloods(grant.flood_window() > 0);
  usual_of_floods_.SetBesideFloods(grant.flood_window() > 0);
  if (window_ == grant.window() && flood_window_ == 0 && grant.flood_window() == 0) return;
  window_ = grant.window();
  flood_window_ = grant.flood_window();
  weighed_window_ = grant.weighed_window();
  ShortenPauses();
  for (auto& [id, lane] : lanes_) {
    // What was too little for a pause by the old window could be a long one by the new.
    if (!lane.pauses) lane.unpaused_ns = 0;
    Place(id, lane);
  }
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

bool Throttle::Floods(const Lane& lane) {
  return lane.points >= kFloodPoints && lane.limited_ticks == 0;
}

bool Throttle::IsOutweighed(const Lane& lane) const {
  return metering::Outweighs(heaviest_flood_, lane.weight);
}

bool Throttle::IsPeerOfHeaviest(const Lane& lane) const {
  return heaviest_flood_ > 0 && lane.flooded.value() > 0 &&
         !metering::Outweighs(heaviest_flood_, lane.flooded.value());
}

double Throttle::FloodWindowOf(const Lane& lane) const {
  if (flood_window_ == 0 || !IsOutweighed(lane)) return flood_window_;
  const double factor = metering::WindowFactor(lane.weight, lane.client_depth, heaviest_flood_);
  return std::max(metering::kLeastFloodWindow, weighed_window_ * factor);
}

const Throttle::Lane* Throttle::OtherLane(const LaneId& id) const {
  const auto other = lanes_.find({id.first, !id.second});
  return other == lanes_.end() ? nullptr : &other->second;
}

bool Throttle::HasRoom(const Lane& lane) const {
  if (window_ == 0 || lane.stalled) return true;
  if (flood_window_ > 0 && Floods(lane) && lane.running >= FloodWindowOf(lane)) return false;
  return !lane.pauses && lane.running < window_ + lane.spare.requests();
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
  lane.begun_bytes = SizeOf(request, lane.last_bytes);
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
  lane.held_back = lane.held_back || (waits && !HasRoom(lane));
  // The turn of a held request closes its connection, and the replies of others would be lost.
  const bool must_be_last = waits && lane.waiters.front().request.is_held && lane.running > 0;
  if (lane.owed.bytes > 0) {
    lane.finish = lane.tag + std::min(lane.owed.bytes, kInstalmentBytes);
  } else if (waits && HasRoom(lane) && !must_be_last) {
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
  lane.hurries = lane.depth() > 0 || now_ns - lane.moved_ns < kLongestGap * lane.last_ran_ns;
  if (lane.waiters.empty()) {
    lane.tag = std::max(lane.tag, virtual_time_ - kMostLagBytes / static_cast<double>(laggards_));
  }
  if (!HasRoom(lane)) return false;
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

bool Throttle::GivesWay(uint64_t client) const {
  const auto lane = lanes_.find({client, true});
  return flood_window_ > 0 && lane != lanes_.end() && Floods(lane->second) &&
         FloodWindowOf(lane->second) < kMaxSlots;
}

void Throttle::Wait(Waiter waiter) {
  const LaneId id = LaneOf(waiter.request);
  Lane& lane = FindOrAdd(id);
  lane.waiters.push_back(std::move(waiter));
  Place(id, lane);
}

void Throttle::End(const Request& request, const Cost& used, int64_t began_ns, int64_t now_ns) {
  const Cost actual = request.is_held && KeepTurn(request, now_ns) ? request.cost : used;
  const LaneId id = LaneOf(request);
  Lane& lane = lanes_.at(id);
  lane.tag += WeightOf(actual) - WeightOf(LikelyCost(request));
  virtual_time_ += WeightOf(actual) * std::exchange(lane.advances, 0);
  lane.wanted.Spend(actual);
  lane.last_bytes = actual.bytes;
  bytes_.Take(actual.bytes - request.cost.bytes);
  io_ns_.Take(actual.io_ns - request.cost.io_ns);
  --lane.running;
  lane.stalled = false;
  lane.moved_ns = now_ns;
  lane.last_ran_ns = now_ns - began_ns;
  lane.spare.Observe(now_ns - began_ns);
  lane.ran_bytes += actual.bytes;
  lane.ran_ns += static_cast<double>(now_ns - began_ns);
  const auto least_ns = static_cast<int64_t>(SizeOf(request, actual.bytes) * kLeastNsPerByte);
  if (Floods(lane)) Pause(id, lane, std::max(now_ns - began_ns, least_ns), now_ns);
  if (KindChanges(request.kind)) lane.changing_ticks = kChangingTicks;
  Observe(id, lane, request.kind, now_ns - began_ns);
  Place(id, lane);
}

// The requests in a client's two lanes delay each other. So both are judged as a flood's where one
// floods, and by the lane that is nearer to being held back.
void Throttle::Observe(const LaneId& id, const Lane& lane, uint32_t kind, int64_t ran_ns) {
  const Lane* flood = lane.points >= kFloodPoints ? &lane : nullptr;
  const Lane* other = OtherLane(id);
  if (other != nullptr && Floods(*other) && (flood == nullptr || other->weight > lane.weight)) {
    flood = other;
  }
  const UsualLatency::Sample sample = {ran_ns, disturbed_, lane.mean_running >= kBusyPart};
  const bool changes = lane.changing_ticks > 0 || (other != nullptr && other->changing_ticks > 0);
  if (sample.is_busy && changes) kind = KindAmongChanges(kind);
  // Equal clients would otherwise pause in turns, each for the light phases of the other. What such
  // a phase meets is not usual either, because nobody gives way to it.
  if ((flood == nullptr || IsOutweighed(*flood)) && IsPeerOfHeaviest(lane)) return;
  if (flood == nullptr) return usual_.Observe(kind, sample);
  if (flood_window_ > 0 && FloodWindowOf(*flood) < flood->client_depth) return;  // it is held back
  kind = KindAtDepth(kind, flood->client_depth);
  if (IsOutweighed(*flood)) return usual_of_floods_.Observe(kind, sample);
  // After its copy a client still counts as heavy, and another flood runs free beside it.
  if (!flood->has_eased) usual_of_floods_.Note(kind, ran_ns);
}

int64_t Throttle::PauseNs(const Lane& lane) const {
  const double window = FloodWindowOf(lane);
  if (window <= 0 || window >= 1) return 0;
  return static_cast<int64_t>(std::min(lane.unpaused_ns * (1 / window - 1), kLongestPauseNs));
}

void Throttle::Pause(const LaneId& id, Lane& lane, int64_t ran_ns, int64_t now_ns) {
  const double window = FloodWindowOf(lane);
  if (window <= 0 || window >= 1 || lane.running > 0 || lane.pauses) return;
  lane.unpaused_ns += static_cast<double>(ran_ns);
  if (PauseNs(lane) < kShortestPauseNs) return;
  pausing_.insert({now_ns + PauseNs(lane), id});
  lane.pauses = true;
}

// The reason for a pause may pass within a tick or two: of two clients that begin together, one
// counts as a flood before the other does.
void Throttle::ShortenPauses() {
  for (const auto& [end_ns, id] : std::exchange(pausing_, {})) {
    const Lane& lane = lanes_.at(id);
    pausing_.insert({std::min(end_ns, lane.moved_ns + PauseNs(lane)), id});
  }
}

void Throttle::EndPauses(int64_t now_ns) {
  while (!pausing_.empty() && pausing_.begin()->first <= now_ns) {
    const LaneId id = pausing_.extract(pausing_.begin()).value().second;
    Lane& lane = lanes_.at(id);
    lane.pauses = false;
    lane.unpaused_ns = 0;
    Place(id, lane);
  }
}

int64_t Throttle::DueInNs(int64_t now_ns) {
  if (!ready_.empty()) return RatesWaitNs(now_ns);
  return pausing_.empty() ? 0 : std::max<int64_t>(pausing_.begin()->first - now_ns, 1);
}

std::vector<Waiter> Throttle::TakeDue(int64_t now_ns) {
  EndPauses(now_ns);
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

// A flood that pauses would never find out that one request at a time takes it to its limit.
bool Throttle::WouldReachRate(const Lane& lane) const {
  return bytes_.rate() > 0 && !lane.waiters.empty() && lane.ran_ns > 0 &&
         lane.ran_bytes / lane.ran_ns * 1e9 >= bytes_.rate();
}

// Having reached a limit says nothing about one that is much higher.
void Throttle::TickLimit(Lane& lane, bool is_limited) const {
  if (is_limited) lane.limit = bytes_.rate();
  const bool is_lifted = bytes_.rate() == 0 || bytes_.rate() > 2 * lane.limit;
  const int left = is_lifted ? 0 : std::max(lane.limited_ticks - 1, 0);
  lane.limited_ticks = is_limited ? kLimitedTicks : left;
}

// A single request that waits for a rate says nothing of how soon the next one would come.
void Throttle::Weigh(Lane& lane, const Lane* other, bool waits_for_rates) {
  const double depth = lane.depth();
  const double of_client = depth + (other == nullptr ? 0 : other->depth());
  const double each = lane.waiters.empty() ? lane.begun_bytes
                                           : SizeOf(lane.waiters.back().request, lane.last_bytes);
  const double bytes = std::max(each, metering::kSmallRequestBytes);
  lane.client_depth = std::max({of_client, lane.client_depth * kWeightKeptPerTick, 1.0});
  const double weight = metering::WeightOfFlood(depth, bytes);
  lane.weight = std::max(weight, lane.weight * kWeightKeptPerTick);
  lane.has_eased = metering::Outweighs(lane.weight, weight);
  const bool keeps_on = depth > 1 || (lane.hurries && !waits_for_rates);
  const int points = keeps_on && depth * bytes >= kFloodBytes ? kPointsOfTick : -1;
  lane.points = std::clamp(lane.points + points, 0, kMostPoints);
  if (Floods(lane)) lane.flooded.Hear(lane.weight);
  if (other != nullptr && Floods(*other)) lane.flooded.Hear(other->weight);
}

void Throttle::TickLane(const LaneId& id, Lane& lane, int64_t now_ns) {
  const bool waits_for_rates = ready_.contains({lane.finish, id}) && RatesWaitNs(now_ns) > 0;
  TickLimit(lane, waits_for_rates || WouldReachRate(lane));
  lane.ran_bytes = 0;
  lane.wanted.Tick(!lane.waiters.empty() || lane.owed.bytes > 0);
  if (ticks_ % kTicksOfPhases == 0) lane.flooded.Age();
  Weigh(lane, OtherLane(id), waits_for_rates);
  lane.mean_running += (std::exchange(lane.ran_ns, 0) / kTickNs - lane.mean_running) / 4;
  lane.changing_ticks = std::max(lane.changing_ticks - 1, 0);
  lane.spare.Adjust(std::exchange(lane.held_back, false));
  if (lane.running > 0 && now_ns - lane.moved_ns >= kStalledNs) lane.stalled = true;
  if (!lane.waiters.empty() && lane.waiters.front().still_waits) lane.waiters.front().still_waits();
  Place(id, lane);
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
    const bool is_idle = lane.running == 0 && lane.waiters.empty() && !lane.pauses &&
                         lane.owed.bytes == 0 && now_ns - lane.moved_ns >= kIdleNs;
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

// A client counts once, with the heavier of its two lanes.
void Throttle::TellFloods(pb::ShareThroughput::Demand* demand) const {
  const auto rank = [](bool has_data, const Lane& lane) {
    return std::pair(Floods(lane) ? lane.weight : 0, has_data);
  };
  for (const auto& [id, lane] : lanes_) {
    const Lane* other = OtherLane(id);
    if (other != nullptr && rank(!id.second, *other) > rank(id.second, lane)) continue;
    demand->set_clients(demand->clients() + 1);
    if (!Floods(lane)) continue;
    const auto weight = static_cast<uint64_t>(lane.weight);
    const bool is_first = demand->floods() == 0;
    demand->set_floods(demand->floods() + 1);
    demand->set_lighter_floods(demand->lighter_floods() + IsOutweighed(lane));
    demand->set_heaviest_flood(std::max(demand->heaviest_flood(), weight));
    demand->set_lightest_flood(is_first ? weight : std::min(demand->lightest_flood(), weight));
  }
}

void Throttle::Tick(int64_t now_ns, pb::ShareThroughput::Demand* demand) {
  ++ticks_;
  RemoveIdleLanes(now_ns);
  CountLanes();
  for (auto& [id, lane] : lanes_) TickLane(id, lane, now_ns);
  TellFloods(demand);
  usual_.Tick(demand);
  const uint32_t late_of_quiet = demand->late_requests();
  usual_of_floods_.Tick(demand);
  demand->set_late_of_floods(demand->late_requests() - late_of_quiet);
  TellUse(now_ns, demand);
  is_overdrawn_ = RatesWaitNs(now_ns) > 0;
}

}  // namespace openefs::traffic
