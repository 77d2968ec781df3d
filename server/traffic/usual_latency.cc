#include "server/traffic/usual_latency.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace openefs::traffic {
namespace {

constexpr uint32_t kTicksOfWaiting = 5;
// A usual percentile is the median of those of several blocks, so that one burst does not
// raise it.
constexpr uint64_t kLeastBlockSamples = 100;
constexpr size_t kBlocks = 15;
// A client does not notice so little beside the time on the network.
constexpr int64_t kUnnoticedNs = 100'000;
// Even the least that a flood keeps may spoil the 99th percentile, which then becomes the usual
// one. So the 90th is guarded too: this many requests beyond its limit count as one that is late.
constexpr uint32_t kSlowPerLate = 24;
constexpr uint32_t kTicksOfMinute = 600;
constexpr uint32_t kMostProbes = 50;
constexpr uint32_t kUnknownPerLate = 5;
// So many requests are judged together, and one of so many being late is many.
constexpr uint32_t kJudged = 8;
// The beginning of a flood, of which the news has not come yet, can spoil two judgements.
constexpr uint32_t kJudgementsToIgnore = 3;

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
  if (known.late.ns == 0) {
    ++unknown_;
  } else if (latency_ns > known.late.ns ||
             (latency_ns > known.slow.ns && ++slow_ % kSlowPerLate == 0)) {
    ++of_tick_.late;
  }
}

// Clients that came after a flood have no usual latency. If they are busy enough for it to be
// learnt soon, some of their requests count as late, so that the flood gives way for a few seconds
// of a minute.
uint32_t UsualLatency::Probe() {
  const uint32_t late = std::exchange(unknown_, 0) / kUnknownPerLate;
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

void UsualLatency::Kind::Learn() {
  block.Add(waiting.counts());
  waiting = std::exchange(newest, {});
  if (block.total() < kLeastBlockSamples) return;
  late.Learn(block.PercentileNs(0.99));
  slow.Learn(block.PercentileNs(0.9));
  block = {};
}

void UsualLatency::Limit::Learn(int64_t percentile_ns) {
  if (percentiles_ns.size() == kBlocks) percentiles_ns.erase(percentiles_ns.begin());
  percentiles_ns.push_back(percentile_ns);
  std::vector<int64_t> sorted = percentiles_ns;
  std::sort(sorted.begin(), sorted.end());
  ns = sorted[(sorted.size() - 1) / 2] * 4 / 3 + kUnnoticedNs;
}

void UsualLatency::Tick(pb::ShareThroughput::Demand* demand) {
  const Counts counts = std::exchange(of_tick_, {});
  demand->set_quiet_requests(counts.requests);
  demand->set_late_requests(Probe() +
                            (late_by_themselves_ < kJudgementsToIgnore ? counts.late : 0));
  unjudged_.requests += counts.requests;
  unjudged_.late += counts.late;
  if (++ticks_ % kTicksOfMinute == 0) probes_ = late_by_themselves_ = 0;
  const bool learns = ticks_ % kTicksOfWaiting == 0;
  if (learns) JudgeCause();
  for (auto& [id, kind] : kinds_) {
    if (disturbed_) kind.newest = kind.waiting = {};
    if (learns) kind.Learn();
  }
}

}  // namespace openefs::traffic
