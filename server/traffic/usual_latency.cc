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
// Busy clients that lose a quarter of a tick beyond what is allowed count as one late request. They
// add only one request to the others, or their thousands would hide the lateness of those.
constexpr double kLatePerLostTick = 4;
// Busy clients may always save the time of so many of their requests.
constexpr int64_t kLeastSaved = 20;
constexpr uint32_t kTicksOfSecond = 10;
constexpr uint32_t kTicksOfMinute = 600;
constexpr int64_t kLeastUnknownOfSecond = 5;
// Such requests have ended when none has come for so long.
constexpr uint32_t kTicksOfSilence = 6;
// A flood may itself keep a client from asking that often, so a long request counts as several.
constexpr int64_t kNsOfOneMore = 100'000'000;
// So many requests are judged together, and one of so many being late is many.
constexpr uint32_t kJudged = 8;
// A tick of busy clients stands for so many.
constexpr uint32_t kJudgedOfTick = 2;
// The beginning of a flood, of which the news has not come yet, can spoil two judgements.
constexpr uint32_t kJudgementsToIgnore = 3;

using Blocks = std::deque<metering::LatencyBuckets>;

template <typename Figure>
int64_t RankedOf(const Blocks& blocks, double rank, Figure figure) {
  std::vector<int64_t> all;
  for (const auto& block : blocks) all.push_back(figure(block));
  std::sort(all.begin(), all.end());
  return all[static_cast<size_t>(static_cast<double>(all.size() - 1) * rank)];
}

int64_t LimitOf(const Blocks& blocks, double percentile) {
  const auto figure = [percentile](const auto& block) { return block.PercentileNs(percentile); };
  return RankedOf(blocks, 0.5, figure) * 6 / 5 + kUnnoticedNs;
}

// The work of busy clients has phases, and their slower ones are usual too. That rank is already
// above the mean of all phases, so less is added to it than to a percentile.
int64_t LimitOfMean(const Blocks& blocks) {
  return RankedOf(blocks, 0.8, [](const auto& block) { return block.MeanNs(); }) * 23 / 20;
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

bool KindChanges(uint32_t kind) { return (kind & 1) != 0; }

uint32_t KindAmongChanges(uint32_t kind) { return KindChanges(kind) ? kind : kind | 1 << 15; }

uint32_t KindAtDepth(uint32_t kind, double depth) {
  const auto level = static_cast<uint32_t>(std::bit_width(static_cast<uint32_t>(depth * 1.5)));
  return kind | level << 16;
}

void UsualLatency::Observe(uint32_t kind, const Sample& sample) {
  Kind& known = kinds_[kind];
  known.newest.Observe(sample.latency_ns);
  known.is_disturbed |= sample.is_disturbed;
  if (known.blocks.size() < kLeastBlocks) {
    unknown_ += 1 + sample.latency_ns / kNsOfOneMore;
    unknown_tick_ = ticks_;
  }
  if (known.blocks.empty()) return;
  unjudged_.was_disturbed |= sample.is_disturbed;
  if (!sample.is_busy) return JudgeTail(known, sample.latency_ns);
  busy_ns_ += sample.latency_ns;
  ++busy_requests_;
  saved_ns_ += known.allowed_ns - sample.latency_ns;
}

// Where latencies scatter, about one request in a hundred is late without any flood. That alone
// would hold every flood at its least window.
void UsualLatency::JudgeTail(const Kind& kind, int64_t latency_ns) {
  ++requests_;
  ++unjudged_.requests;
  excused_ = std::min(excused_ + kind.usually_late, kMostExcused);
  const bool is_late =
      latency_ns > kind.late_ns || (latency_ns > kind.slow_ns && ++slow_ % kSlowPerLate == 0);
  if (!is_late) return;
  ++unjudged_.late;
  if (excused_ >= 1) {
    --excused_;
  } else {
    ++late_;
  }
}

// A slow tick is paid from what others have saved, up to the time of one. Where a tick has few
// requests, chance alone would exceed that.
void UsualLatency::JudgeMeans() {
  const int64_t busy_ns = std::exchange(busy_ns_, 0);
  const int64_t requests = std::exchange(busy_requests_, 0);
  if (busy_ns == 0) return;
  const int64_t lost_ns = std::max<int64_t>(-saved_ns_, 0);
  saved_ns_ =
      std::clamp<int64_t>(saved_ns_, 0, std::max(busy_ns, kLeastSaved * busy_ns / requests));
  ++requests_;
  late_ += kLatePerLostTick * static_cast<double>(lost_ns) / static_cast<double>(busy_ns);
  unjudged_.requests += kJudgedOfTick;
  unjudged_.late += lost_ns > 0 ? kJudgedOfTick : 0;
}

// Clients that came after a flood have no usual latency. If they ask often enough for it to be
// learnt soon, the flood is asked to rest. One block is too little: the first
// requests of a client meet cold caches.
bool UsualLatency::Probes() {
  const bool wants = std::max(unknown_, unknown_before_) >= kLeastUnknownOfSecond &&
                     ticks_ - unknown_tick_ < kTicksOfSilence;
  if (ticks_ % kTicksOfSecond == 0) unknown_before_ = std::exchange(unknown_, 0);
  return wants;
}

// Requests that are late without a flood have become harder. No flood is held back for them.
void UsualLatency::JudgeCause() {
  if (unjudged_.requests < kJudged) return;
  const Counts counts = std::exchange(unjudged_, {});
  if (counts.late * kJudged < counts.requests) {
    late_by_themselves_ = 0;
  } else if (!counts.was_disturbed) {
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
  allowed_ns = LimitOfMean(blocks);
  usually_late = ShareOfLate(blocks, late_ns, slow_ns);
}

void UsualLatency::Tick(pb::ShareThroughput::Demand* demand) {
  JudgeMeans();
  const auto late = static_cast<uint32_t>(late_);
  late_ -= late;
  if (Probes()) demand->set_probes(true);
  demand->set_quiet_requests(demand->quiet_requests() + std::exchange(requests_, 0));
  demand->set_late_requests(demand->late_requests() +
                            (late_by_themselves_ < kJudgementsToIgnore ? late : 0));
  if (++ticks_ % kTicksOfMinute == 0) late_by_themselves_ = 0;
  const bool learns = ticks_ % kTicksOfWaiting == 0;
  if (learns) JudgeCause();
  for (auto& [id, kind] : kinds_) {
    if (std::exchange(kind.is_disturbed, false)) kind.newest = kind.waiting = {};
    if (learns) kind.Learn(beside_floods_ ? 0.96 : 0.99);
  }
}

}  // namespace openefs::traffic
