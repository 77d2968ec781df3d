// Ends the process when another directory appears at a path, as when a disk is mounted late. The
// service manager then starts it on that disk. Construct it before opening the store.
#pragma once

#include <string>

#include "common/periodic_worker.h"

namespace openefs::cli {

class MountWatch {
 public:
  explicit MountWatch(const std::string& directory);

 private:
  PeriodicWorker worker_;
};

}  // namespace openefs::cli
