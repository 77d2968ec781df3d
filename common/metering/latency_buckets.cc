#include "common/metering/latency_buckets.h"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace openefs::metering {
namespace {

constexpr double kFirstNs = 16'000;
constexpr double kPerOctave = 4;

double MiddleNs(size_t bucket) {
  return kFirstNs * std::exp2((static_cast<double>(bucket) - 0.5) / kPerOctave);
}

}  // namespace

void LatencyBuckets::Observe(int64_t ns) {
  const double octaves = std::log2(std::max(static_cast<double>(ns) / kFirstNs, 1.0));
  const size_t bucket =
      std::min(static_cast<size_t>(std::ceil(octaves * kPerOctave)), kBuckets - 1);
  if (bucket >= counts_.size()) counts_.resize(bucket + 1);
  ++counts_[bucket];
}

void LatencyBuckets::Add(std::span<const uint32_t> counts) {
  const size_t buckets = std::min(counts.size(), kBuckets);
  if (buckets > counts_.size()) counts_.resize(buckets);
  for (size_t i = 0; i < buckets; ++i) counts_[i] += counts[i];
}

uint64_t LatencyBuckets::total() const {
  return std::accumulate(counts_.begin(), counts_.end(), uint64_t{0});
}

int64_t LatencyBuckets::PercentileNs(double share) const {
  const double wanted = std::max(share * static_cast<double>(total()), 1.0);
  double seen = 0;
  for (size_t i = 0; i < counts_.size(); ++i) {
    seen += counts_[i];
    if (seen >= wanted) return std::llround(MiddleNs(i));
  }
  return 0;
}

int64_t LatencyBuckets::MeanNs() const {
  double sum_ns = 0;
  for (size_t i = 0; i < counts_.size(); ++i) sum_ns += counts_[i] * MiddleNs(i);
  return std::llround(sum_ns / std::max(static_cast<double>(total()), 1.0));
}

// The latencies of a bucket are taken to be spread evenly over it.
double LatencyBuckets::ShareAbove(int64_t ns) const {
  const double place = std::log2(static_cast<double>(ns) / kFirstNs) * kPerOctave;
  double above = 0;
  for (size_t i = 0; i < counts_.size(); ++i) {
    above += counts_[i] * std::clamp(static_cast<double>(i) - place, 0.0, 1.0);
  }
  return above / std::max(static_cast<double>(total()), 1.0);
}

}  // namespace openefs::metering
