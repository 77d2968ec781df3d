// How long a relay waits for what.
#pragma once

#include <cstdint>

namespace openefs::relay {

// A frozen front-end is left after two intervals and one timeout.
struct Timing {
  int64_t probe_interval_ms = 500;
  int64_t probe_timeout_ms = 3'000;  // also for connecting, with the handshake
  // A front-end of the own zone gets its connections back when it has been healthy for so long.
  int64_t return_after_ms = 30'000;
  // A front-end that does not know who the client is takes it for another one, whose session is
  // gone. So the kernel's requests wait this long for the key or the clock to be put right.
  int64_t hold_ms = 60'000;
};

}  // namespace openefs::relay
