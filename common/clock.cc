#include "common/clock.h"

#include "common/pause_detector.h"
#include "common/periodic_worker.h"

namespace openefs {
namespace {

struct ProcessPauses {
  ProcessPauses() {
    worker.StartEvery("pause-detector", PauseDetector::kBeatMs, [this] { detector.Beat(); });
  }

  // Never destroyed: other threads read the clock until the process ends.
  static PauseDetector& Get() {
    static auto* const pauses = new ProcessPauses;
    return pauses->detector;
  }

  PauseDetector detector{SystemClock::Get()};
  PeriodicWorker worker;
};

}  // namespace

const SystemClock* SystemClock::Get() {
  static const auto* const clock = new SystemClock;
  return clock;
}

int64_t SystemClock::AwakeNs() const { return ProcessPauses::Get().AwakeNs(); }

int64_t SystemClock::PausedMs(int64_t window_ms) const {
  return ProcessPauses::Get().PausedMs(window_ms);
}

}  // namespace openefs
