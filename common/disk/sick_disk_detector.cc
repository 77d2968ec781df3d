#include "common/disk/sick_disk_detector.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace openefs {

int64_t SickDiskDetector::Median(std::vector<int64_t> latencies_ms) {
  std::erase(latencies_ms, 0);  // nothing was measured; a measurement is at least 1
  if (latencies_ms.empty()) return kFailedDiskMs;
  const auto middle = latencies_ms.begin() + std::ssize(latencies_ms) / 2;
  std::nth_element(latencies_ms.begin(), middle, latencies_ms.end());
  return *middle;
}

bool SickDiskDetector::Observe(int64_t latency_ms, int64_t peers_ms, int64_t now_ms) {
  latency_ms_ = latency_ms;
  const bool looks_sick =
      latency_ms >= kHungMs || (latency_ms >= slow_ms_ && IsOutlier(latency_ms, peers_ms));
  if (looks_sick == sick_) {
    contradicted_since_ms_.reset();
    return false;
  }
  if (!contradicted_since_ms_.has_value()) contradicted_since_ms_ = now_ms;
  if (now_ms - *contradicted_since_ms_ < (sick_ ? kHealthyAfterMs : kSickAfterMs)) return false;
  contradicted_since_ms_.reset();
  sick_ = looks_sick;
  return true;
}

std::string SickDiskDetector::Describe() const {
  if (!sick_) return "";
  if (latency_ms_ >= kFailedDiskMs) return "writes fail";
  if (latency_ms_ < slow_ms_) return "recovering";
  return absl::StrCat("a write takes ", latency_ms_, " ms or more");
}

}  // namespace openefs
