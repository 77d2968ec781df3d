// The range of a metadata node's election timeout.
#pragma once

#include <cstdint>

namespace openefs {

// The default. Leader leases rely on no node, of any release, having a shorter one.
inline constexpr int64_t kMinElectionTimeoutMs = 500;
// A failover takes up to twice as long, and must fit into the timeouts of callers.
inline constexpr int64_t kMaxElectionTimeoutMs = 5'000;

}  // namespace openefs
