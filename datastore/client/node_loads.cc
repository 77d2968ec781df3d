#include "datastore/client/node_loads.h"

#include <algorithm>
#include <cmath>

#include "absl/container/inlined_vector.h"

namespace openefs::datastore {
namespace {

// A fetch is late when it takes so many times as long as a rebuild from other nodes would.
constexpr int64_t kLateFactor = 3;
// Its node is stalled when it takes so many times as long again.
constexpr int64_t kStalledFactor = 2;
// A mean would hide the disk's latency behind hits of the page cache, so a decaying peak counts.
constexpr double kPeakHalfLifeMs = 1'000;
constexpr int64_t kServesWithinMs = 1'000;
// The latency of a node whose queue is far longer than its disk needs.
constexpr int64_t kOverloadedMs = 1'000;

}  // namespace

int64_t NodeLoads::Load::OldestGetMs(int64_t now_ms) const {
  return gets.empty() ? 0 : now_ms - gets.begin()->first;
}

double NodeLoads::Load::PeakMs(int64_t now_ms) const {
  return peak_ms * std::exp2(static_cast<double>(got_ms - now_ms) / kPeakHalfLifeMs);
}

void NodeLoads::OnGetSent(NodeId node, int64_t now_ms) {
  const MutexLock lock(mu_);
  ++loads_[node].gets[now_ms];
  budget_ = std::min(budget_ + 1, kBurstOfExtraFetches * kFetchesPerExtraFetch);
}

void NodeLoads::OnGetEnded(NodeId node, int64_t sent_ms, bool served, int64_t now_ms) {
  const MutexLock lock(mu_);
  Load& load = loads_[node];
  if (--load.gets[sent_ms] == 0) load.gets.erase(sent_ms);
  if (!served) return;
  load.peak_ms = std::max(load.PeakMs(now_ms), static_cast<double>(now_ms - sent_ms));
  load.got_ms = now_ms;
}

void NodeLoads::OnPutServed(NodeId node, int64_t now_ms) {
  const MutexLock lock(mu_);
  loads_[node].put_ms = now_ms;
}

const NodeLoads::Load& NodeLoads::LoadOf(NodeId node) const {
  const auto found = loads_.find(node);
  return found == loads_.end() ? unknown_ : found->second;
}

// A rebuild takes as long as the slowest of the k fastest others.
int64_t NodeLoads::LateMs(const PlacementGroup& group, NodeId node, int64_t now_ms) const {
  absl::InlinedVector<int64_t, kMaxFragments> others_ms;
  for (size_t place = 0; place < group.members.size(); ++place) {
    const GroupMember& other = group.Holder(place);
    if (other.node_id == node || other.status != pb::NODE_UP) continue;
    const Load& load = LoadOf(other.node_id);
    others_ms.push_back(
        std::max(load.OldestGetMs(now_ms), static_cast<int64_t>(load.PeakMs(now_ms))));
  }
  if (others_ms.empty()) return least_hedge_ms_;
  std::ranges::sort(others_ms);
  const size_t needed = std::min<size_t>(group.spec->k, others_ms.size());
  return std::max(least_hedge_ms_, kLateFactor * others_ms[needed - 1]);
}

bool NodeLoads::IsStalled(const PlacementGroup& group, NodeId node, int64_t now_ms) const {
  const int64_t oldest_ms = LoadOf(node).OldestGetMs(now_ms) / kStalledFactor;
  return oldest_ms >= least_hedge_ms_ && oldest_ms >= LateMs(group, node, now_ms);
}

int64_t NodeLoads::WaitBeforeHedge(const PlacementGroup& group, NodeId node, int64_t sent_ms,
                                   int64_t now_ms) {
  const MutexLock lock(mu_);
  if (IsStalled(group, node, now_ms)) return 0;
  const int64_t cost = group.spec->k * kFetchesPerExtraFetch;
  if (now_ms - sent_ms < LateMs(group, node, now_ms) || budget_ < cost)
    return std::max<int64_t>(least_hedge_ms_, 1);
  budget_ -= cost;
  return 0;
}

uint32_t NodeLoads::StalledPlaces(const PlacementGroup& group, int64_t now_ms) const {
  uint32_t stalled = 0;
  const MutexLock lock(mu_);
  for (size_t place = 0; place < group.members.size(); ++place) {
    if (IsStalled(group, group.Holder(place).node_id, now_ms)) stalled |= uint32_t{1} << place;
  }
  return stalled;
}

bool NodeLoads::AreOthersOverloaded(const PlacementGroup& group, NodeId node,
                                    int64_t now_ms) const {
  const MutexLock lock(mu_);
  return LateMs(group, node, now_ms) > std::max(least_hedge_ms_, kLateFactor * kOverloadedMs);
}

bool NodeLoads::ServesGets(NodeId node, int64_t now_ms) const {
  const MutexLock lock(mu_);
  return now_ms - LoadOf(node).got_ms <= kServesWithinMs;
}

bool NodeLoads::ServesPuts(NodeId node, int64_t now_ms) const {
  const MutexLock lock(mu_);
  return now_ms - LoadOf(node).put_ms <= kServesWithinMs;
}

}  // namespace openefs::datastore
