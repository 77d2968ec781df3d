// Counts of latencies from which percentiles can be told, and which can be added up.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace openefs::metering {

// Bucket b holds latencies up to 16 us * 2^(b/4); the last one holds all longer ones too. One
// thread at a time.
class LatencyBuckets {
 public:
  static constexpr size_t kBuckets = 89;  // up to 67 s

  void Observe(int64_t ns);
  // Counts beyond kBuckets are ignored.
  void Add(std::span<const uint32_t> counts);

  // Up to the last bucket that was used.
  const std::vector<uint32_t>& counts() const { return counts_; }
  uint64_t total() const;
  // The latency that `share` (0 to 1) of all do not exceed, within a tenth. 0: there are none.
  int64_t PercentileNs(double share) const;
  // Within a tenth. 0: there are none.
  int64_t MeanNs() const;
  // The share (0 to 1) of all that took longer than `ns`, which is more than 0.
  double ShareAbove(int64_t ns) const;

 private:
  std::vector<uint32_t> counts_;
};

}  // namespace openefs::metering
