// The room that one end of a stream has for calls in flight.
//
// Each lane has its own. The flows of a lane share it by dynamic thresholds (Choudhury and Hahne,
// 1998): a flow grows only while it has less than half of what is free. So calls that hang in one
// file system, or in many, leave room for the others.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/container/flat_hash_map.h"
#include "common/calls/channel.h"

namespace openefs::calls {

// Enough for one flow to reach kMaxCallsInFlight.
inline constexpr size_t kMaxCallsOfLane = 4 * kMaxCallsInFlight;

// What one call takes.
struct Footprint {
  Lane lane = Lane::kRequests;
  uint64_t flow = 0;
  size_t bytes = 0;
};

// One thread at a time.
class LaneRoom {
 public:
  bool Fits(const Footprint& call) const;
  void Take(const Footprint& call);
  void GiveBack(const Footprint& call);

 private:
  struct Use {
    size_t calls = 0;
    size_t bytes = 0;
  };
  struct LaneUse {
    Use all;
    absl::flat_hash_map<uint64_t, Use> flows;  // that have a call
  };

  std::array<LaneUse, kLanes> lanes_;
};

}  // namespace openefs::calls
