// Records that a program with a valid key was refused for using plain HTTP. The program may not
// report that to anybody, so the cluster's status does.
#pragma once

#include <atomic>
#include <cstdint>

#include "common/clock.h"
#include "control/core/resources/action.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

class PlainRequests {
 public:
  PlainRequests(metadata::RecordStore* records, const Clock* clock)
      : records_(records), clock_(clock) {}

  // Writes at most once a minute. Blocks then; any thread.
  void Note(const Caller& caller);

 private:
  metadata::RecordStore* const records_;
  const Clock* const clock_;
  std::atomic<int64_t> minute_ = -1;  // of the last write
};

}  // namespace openefs::control
