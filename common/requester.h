// For whom work is done. Queues that many clients share give each its turn by it (fair_queue.h).
#pragma once

#include <compare>
#include <cstdint>

namespace openefs {

// All zero: the cluster's own work, which counts as one more file system.
struct Requester {
  uint64_t file_system = 0;
  uint64_t client = 0;

  auto operator<=>(const Requester&) const = default;
};

}  // namespace openefs
