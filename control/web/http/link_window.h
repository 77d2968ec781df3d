// How much may be under way in one direction of the link to a distant server. Pure.
//
// Two limits hold together:
// - The bytes are what the link has lately carried in `horizon_ms` (Little's law). So requests are
//   added for as long as they add speed, and a thin or hanging link gets few at a time.
// - The number of requests halves when the server throttles or does not answer, and grows by one
//   with each window of successes (AIMD, RFC 5681).
#pragma once

#include <cstdint>

namespace openefs::control {

// Enough to hide tens of milliseconds behind objects of 128 KiB.
inline constexpr int kMostLinkRequests = 64;

struct LinkLimits {
  uint64_t least_bytes = 0;  // the window of an idle link
  int64_t horizon_ms = 0;    // well below the timeout of a request
};

// Times are monotonic.
class LinkWindow {
 public:
  struct Request {
    uint64_t bytes = 0;     // 0: it is too small to take a place, but it can report congestion
    uint64_t halvings = 0;  // before it began
  };

  explicit LinkWindow(LinkLimits limits) : limits_(limits) {}

  uint64_t Bytes(int64_t now_ms) const;
  bool HasRoom(int64_t now_ms) const;

  Request Begin(uint64_t bytes);
  void NoteMoved(uint64_t bytes, int64_t now_ms);
  void End(Request request, bool met_congestion);

 private:
  double RecentBytes(int64_t now_ms) const;

  const LinkLimits limits_;
  double recent_bytes_ = 0;  // decays exponentially from `moved_ms_` on
  int64_t moved_ms_ = 0;
  uint64_t running_bytes_ = 0;
  int running_ = 0;
  double most_running_ = kMostLinkRequests;
  uint64_t halvings_ = 0;
};

}  // namespace openefs::control
