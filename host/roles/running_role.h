// What a process needs to know of the role that it runs.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "common/stop_signal.h"

namespace openefs {

// A role that runs; destroying it stops it in an orderly way.
class RunningRole {
 public:
  virtual ~RunningRole() = default;
  // Why it asked for the end of the process (RequestShutdown); OK if it did not.
  virtual absl::Status Failure() const { return absl::OkStatus(); }
  // Whether it asked for that only to be started again.
  virtual bool WantsRestart() const { return false; }
  // Why it cannot do its work now. May block for a few seconds, until the signal stops.
  virtual absl::Status Readiness(const std::shared_ptr<StopSignal>&) { return absl::OkStatus(); }
};

}  // namespace openefs
