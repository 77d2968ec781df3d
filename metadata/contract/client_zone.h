// When the clients of a group or of a file system count as being in one zone.
#pragma once

#include <cstdint>

namespace openefs::metadata {

// Below this rate, the saved round trips do not pay for the pause and the cold cache of a move.
inline constexpr int64_t kMinClientRequestsPerSecond = 10;

constexpr bool IsWorthFollowing(int64_t requests, int64_t window_ms) {
  return requests * 1'000 >= kMinClientRequestsPerSecond * window_ms;
}

constexpr bool Dominates(int64_t of_zone, int64_t total) { return 3 * of_zone >= 2 * total; }

}  // namespace openefs::metadata
