// Ends the process when another directory appears at a path, as when a disk is mounted late. The
// service manager then starts it on that disk. Construct it before opening the store.
#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "common/mutex.h"
#include "common/periodic_worker.h"

namespace openefs {

class MountWatch {
 public:
  // Ends the process without an orderly shutdown. Any thread.
  using Abort = std::function<void(const absl::Status& why)>;

  MountWatch(const std::string& directory, Abort abort);

  // Also call it once the store is open, because the store may have created the directory.
  void Check();

 private:
  const std::string directory_;
  const Abort abort_;
  Mutex mu_;
  std::optional<std::pair<dev_t, ino_t>> opened_ ABSL_GUARDED_BY(mu_);
  PeriodicWorker worker_;
};

}  // namespace openefs
