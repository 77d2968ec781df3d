// The settings of a front-end's lease cache. Only tests change the times.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "common/fault_injection.h"

namespace openefs::cache {

struct LeaseCacheOptions {
  size_t max_bytes = size_t{64} << 20;  // an eighth of it is for leases and opens
  std::string zone;                     // of the front-end
  // A grant costs a log entry, so a block is requested after so many reads that it would have
  // served.
  uint32_t reads_before_lease = 4;
  // A file that has just changed is likely to change again.
  uint32_t quiet_ms = 1'000;
  // Unused blocks are returned, so that their writers need no recall.
  int64_t idle_ms = 60'000;
  // Most opens end sooner, and then the leader never hears of them.
  int64_t register_after_ms = 1'000;
  // An unused claim is returned, so that its client need not reclaim if the front-end fails.
  int64_t idle_claim_ms = 10'000;
  // After a recall nothing is requested again for the first of these. It doubles up to the second.
  int64_t first_backoff_ms = 1'000;
  int64_t last_backoff_ms = 60'000;
  FaultHook faults{};  // tests only
};

}  // namespace openefs::cache
