// The background threads of a data node: one compacts when there is something to gain, one
// scrubs now and then.
#pragma once

#include <functional>

#include "common/pacer.h"
#include "common/periodic_worker.h"
#include "datastore/node/compactor.h"
#include "datastore/node/scrubber.h"

namespace openefs::datastore {

class Maintenance {
 public:
  // `show` is called about every second.
  Maintenance(Compactor* compactor, Scrubber* scrubber, std::function<void()> show);
  ~Maintenance();

 private:
  void Compact();
  int64_t Scrub();  // returns the pause in milliseconds

  Compactor* const compactor_;
  Scrubber* const scrubber_;
  const std::function<void()> show_;
  SleepingPacer compaction_pace_;
  SleepingPacer scrub_pace_;
  PeriodicWorker compaction_;
  PeriodicWorker scrubbing_;
};

}  // namespace openefs::datastore
