// Work that may block for longer than its caller waits, such as a system call on a hard mount.
#pragma once

#include <cstdint>
#include <functional>
#include <future>
#include <list>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "common/mutex.h"

namespace openefs::csi {

// The time by which a call must be answered.
class Deadline {
 public:
  static Deadline After(int64_t ms);

  // Negative once it has passed.
  int64_t LeftMs() const;

 private:
  explicit Deadline(int64_t monotonic_ms) : monotonic_ms_(monotonic_ms) {}

  int64_t monotonic_ms_;
};

// Runs one operation per key at a time, so that retries of a hung one add no threads. Any thread.
class Operations {
 public:
  // Waits for the key's earlier operation, and then runs `work` on a thread of its own. `key` is a
  // noun for messages.
  //   ABORTED            The earlier operation has not ended in time; `work` does not run.
  //   DEADLINE_EXCEEDED  `work` has not ended in time. It goes on, so it must own what it uses.
  absl::Status Run(const std::string& key, Deadline deadline, std::function<absl::Status()> work);

 private:
  bool Begin(const std::string& key, Deadline deadline);
  void End(const std::string& key);
  void Abandon(std::future<absl::Status> result);

  Mutex mu_;
  CondVar ended_;
  std::set<std::string> running_ ABSL_GUARDED_BY(mu_);
  // Last, because its destructor waits for threads that use the other members.
  std::list<std::future<absl::Status>> abandoned_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::csi
