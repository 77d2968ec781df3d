#include "server/traffic/usual_latency.h"

#include <algorithm>
#include <bit>
#include <utility>
#include <vector>

namespace openefs::traffic {
namespace {

constexpr uint32_t kTicksOfWaiting = 5;
// A usual percentile is the median of those of several blocks, so that one burst does not
// raise it.
constexpr uint64_t kLeastBlockSamples = 100;
constexpr size_t kLeastBlocks = 2;
constexpr size_t kBlocks = 15;
// A client does not notice so little beside the time on the network.
constexpr int64_t kUnnoticedNs = 100'000;
// The 99th percentile is learnt from few requests, and even the least that a flood keeps may spoil
// it. So the 90th is guarded too: this many requests beyond its limit count as one that is late.
constexpr uint32_t kSlowPerLate = 8;
// A block with more late requests than this has met a burst, which must not excuse a flood.
constexpr double kMostUsuallyLate = 0.05;
// Late requests come in small heaps by chance.
constexpr double kMostExcused = 4;
constexpr uint32_t kTicksOfSecond = 10;
constexpr uint32_t kTicksOfMinute = 600;
constexpr uint32_t kMostProbes = 50;
constexpr uint32_t kUnknownPerLate = 5;
// So many requests are judged together, and one of so many being late is many.
constexpr uint32_t kJudged = 8;
// The beginning of a flood, of which the news has not come yet, can spoil two judgements.
constexpr uint32_t kJudgementsToIgnore = 3;

using Blocks = std::deque<metering::LatencyBuckets>;

int64_t LimitOf(const Blocks& blocks, double percentile) {
  std::vector<int64_t> all;
  for (const auto& block : blocks) all.push_back(block.PercentileNs(percentile));
  std::sort(all.begin(), all.end());
  return all[(all.size() - 1) / 2] * 6 / 5 + kUnnoticedNs;
}

double ShareOfLate(const Blocks& blocks, int64_t late_ns, int64_t slow_ns) {
  double sum = 0;
  for (const auto& block : blocks) {
    const double share = block.ShareAbove(late_ns) + block.ShareAbove(slow_ns) / kSlowPerLate;
    sum += std::min(share, kMostUsuallyLate);
  }
  return sum / static_cast<double>(blocks.size());
}

}  // namespace

uint32_t KindOf(const metering::RequestIo& io) {
  const auto size = static_cast<uint32_t>(std::bit_width(io.message_bytes / 512)) / 2;
  return size * 4 + (io.HasData() ? 2 : 0) + (io.changes > 0 ? 1 : 0);
}

void UsualLatency::Observe(uint32_t kind, int64_t latency_ns, bool may_be_late) {
  Kind& known = kinds_[kind];
  known.newest.Observe(latency_ns);
  if (!may_be_late) return;
  ++of_tick_.requests;
  excused_ = std::min(excused_ + known.usually_late, kMostExcused);
  if (known.blocks.size() < kLeastBlocks) ++unknown_;
  if (known.blocks.empty()) return;
  if (latency_ns > known.late_ns || (latency_ns > known.slow_ns && ++slow_ % kSlowPerLate == 0)) {
    CountLate();
  }
}

// Where latencies scatter, about one request in a hundred is late without any flood. That alone
// would hold every flood at its least window.
void UsualLatency::CountLate() {
  if (excused_ >= 1) {
    --excused_;
  } else {
    ++of_tick_.late;
  }
}

// Clients that came after a flood have no usual latency. If they are busy enough for it to be
// learnt soon, some of their requests count as late, so that the flood gives way for a few seconds
// of a minute. One block is too little: the first requests of a client meet cold caches.
uint32_t UsualLatency::Probe() {
  const uint32_t late = unknown_ / kUnknownPerLate;
  unknown_ = ticks_ % kTicksOfSecond == 0 ? 0 : unknown_ % kUnknownPerLate;
  return late > 0 && probes_++ < kMostProbes ? late : 0;
}

// Requests that are late without a flood have become harder. No flood is held back for them.
void UsualLatency::JudgeCause() {
  if (unjudged_.requests < kJudged) return;
  const Counts counts = std::exchange(unjudged_, {});
  if (counts.late * kJudged < counts.requests) {
    late_by_themselves_ = 0;
  } else if (!disturbed_) {
    ++late_by_themselves_;
  }
}

void UsualLatency::Kind::Learn(double percentile) {
  block.Add(waiting.counts());
  waiting = std::exchange(newest, {});
  if (block.total() < kLeastBlockSamples) return;
  if (blocks.size() == kBlocks) blocks.pop_front();
  blocks.push_back(std::exchange(block, {}));
  late_ns = LimitOf(blocks, percentile);
  slow_ns = LimitOf(blocks, 0.9);
  usually_late = ShareOfLate(blocks, late_ns, slow_ns);
}

void UsualLatency::Tick(pb::ShareThroughput::Demand* demand) {
  const Counts counts = std::exchange(of_tick_, {});
  demand->set_quiet_requests(demand->quiet_requests() + counts.requests);
  demand->set_late_requests(demand->late_requests() + Probe() +
                            (late_by_themselves_ < kJudgementsToIgnore ? counts.late : 0));
  unjudged_.requests += counts.requests;
  unjudged_.late += counts.late;
  if (++ticks_ % kTicksOfMinute == 0) probes_ = late_by_themselves_ = 0;
  const bool learns = ticks_ % kTicksOfWaiting == 0;
  if (learns) JudgeCause();
  for (auto& [id, kind] : kinds_) {
    if (disturbed_) kind.newest = kind.waiting = {};
    if (learns) kind.Learn(beside_floods_ ? 0.97 : 0.99);
  }
}

}  // namespace openefs::traffic
