// Waits until a role of this host may be restarted.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/stop_signal.h"

namespace openefs::cli {

// FAILED_PRECONDITION: `check` still fails after so long.
inline absl::Status AwaitSafeRestart(int64_t patience_s, absl::FunctionRef<absl::Status()> check) {
  constexpr int64_t kCheckAgainMs = 500;
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + patience_s * 1'000;
  while (true) {
    const absl::Status safe = check();
    if (safe.ok()) return safe;
    if (SystemClock::Get()->MonotonicMs() > deadline_ms) {
      return absl::FailedPreconditionError(
          absl::StrCat(safe.message(), ": nothing more is restarted until it is back"));
    }
    StopSignal().Sleep(kCheckAgainMs);
  }
}

}  // namespace openefs::cli
