// Outlier detection for one disk. A disk is sick if it stays much slower than the disks of its
// peers, so a cluster that is slow everywhere has no sick disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace openefs {

// The latency that stands for a disk whose writes fail. No latency is reported higher.
inline constexpr int64_t kFailedDiskMs = INT32_MAX;

class SickDiskDetector {
 public:
  // Longer than a hiccup, and short enough that clients go on within 10 s.
  static constexpr int64_t kSickAfterMs = 4'000;
  // Bounds how often the verdict on an unsteady disk changes.
  static constexpr int64_t kHealthyAfterMs = 10'000;
  // A disk with this latency is sick whatever its peers do.
  static constexpr int64_t kHungMs = 60'000;

  // A latency below `slow_ms` is always healthy.
  explicit SickDiskDetector(int64_t slow_ms, bool sick = false) : slow_ms_(slow_ms), sick_(sick) {}

  static bool IsOutlier(int64_t latency_ms, int64_t peers_ms) { return latency_ms > 4 * peers_ms; }
  // The upper median. Without peers no latency is an outlier.
  static int64_t Median(std::vector<int64_t> latencies_ms);

  // Call it several times a second. Returns whether the verdict has changed.
  bool Observe(int64_t latency_ms, int64_t peers_ms, int64_t now_ms);

  bool sick() const { return sick_; }
  // One line for people; empty for a healthy disk.
  std::string Describe() const;

 private:
  int64_t slow_ms_;
  bool sick_;
  int64_t latency_ms_ = 0;
  std::optional<int64_t> contradicted_since_ms_;
};

}  // namespace openefs
