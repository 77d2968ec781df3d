// For whom work is done. Queues that many clients share give each its turn by it (fair_queue.h).
#pragma once

#include <compare>
#include <cstdint>

namespace openefs {

// Data nodes give each class a fixed share of their queues. The values are sent between roles.
enum class TrafficClass : uint8_t {
  kClient = 0,
  kRepair = 1,  // restores redundancy
  kMove = 2,    // rebalancing, transitions between storage classes, re-encryption
};

constexpr uint32_t ClassWeight(TrafficClass traffic_class) {
  if (traffic_class == TrafficClass::kClient) return 16;
  return traffic_class == TrafficClass::kRepair ? 4 : 1;
}

// Who uses less than its guaranteed rate has this weight, and others have 1. Strict priority would
// let an unattainable guarantee starve them.
inline constexpr uint32_t kGuaranteeWeight = 8;

struct BelowGuarantee {
  bool file_system = false;
  bool access_point = false;  // counts only among the clients of its file system

  auto operator<=>(const BelowGuarantee&) const = default;
};

// All zero: the cluster's own work, which counts as one more file system.
struct Requester {
  uint64_t file_system = 0;
  uint64_t client = 0;
  TrafficClass traffic_class = TrafficClass::kClient;
  BelowGuarantee below_guarantee = {};

  auto operator<=>(const Requester&) const = default;
};

inline constexpr Requester kRepairRequester = {.traffic_class = TrafficClass::kRepair};
inline constexpr Requester kMoveRequester = {.traffic_class = TrafficClass::kMove};

}  // namespace openefs
