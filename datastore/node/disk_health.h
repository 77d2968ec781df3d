// Whether the disk of a data node can be relied on. A bad spot costs the fragments that lie there;
// a disk that fails as a whole costs the node, which says so and acknowledges nothing any more.
#pragma once

#include <atomic>
#include <string>

#include "absl/status/status.h"
#include "common/disk/io_timer.h"

namespace openefs::datastore {

// Any thread.
class DiskHealth {
 public:
  explicit DiskHealth(std::string directory) : directory_(std::move(directory)) {}

  // Stays so until the process starts again: what the disk holds of the last writes is unknown, and
  // writing them again cannot make it known.
  void Fail(const absl::Status& why);
  bool failing() const { return failing_.load(std::memory_order_relaxed); }

  // Something was read from the disk.
  void NoteRead() {
    if (unreadable_.load(std::memory_order_relaxed) > 0) Forgive();
  }
  // A fragment was found that cannot be read, and was not known for it. False: so are too many
  // others, and it says nothing about the fragment.
  [[nodiscard]] bool NoteUnreadable(const absl::Status& why);

  // Times each batch of the segment writer.
  IoTimer& write_timer() { return write_timer_; }

 private:
  void Forgive();

  const std::string directory_;
  IoTimer write_timer_;
  std::atomic<bool> failing_{false};
  std::atomic<int> unreadable_{0};  // weighed: see disk_health.cc
};

}  // namespace openefs::datastore
