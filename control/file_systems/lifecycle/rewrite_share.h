// How much a control node asks of a list of rewrites, and which part of the work.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/limits.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

// The bytes that one step has in flight. They double while the data nodes keep up, and halve when
// their fair queues hold the job back, because a commit is refused 30 s after its list.
class RewriteWindow {
 public:
  static constexpr uint64_t kLeastBytes = 8 << 20;  // more than the widest blob
  static constexpr uint64_t kMostBytes = 32 << 20;

  pb::WorkShare Share(const JobContext& context) const {
    const auto turn = static_cast<uint64_t>(context.clock.WallMs() / kRotationMs);
    pb::WorkShare share;
    share.set_count(context.partition.count);
    share.set_index(static_cast<uint32_t>((context.partition.index + turn) % share.count()));
    share.set_max_bytes(bytes_);
    return share;
  }

  // A step has rewritten so much.
  void Note(uint64_t bytes, int64_t elapsed_ms) {
    if (elapsed_ms > kSlowStepMs) {
      bytes_ = std::max(bytes_ / 2, kLeastBytes);
    } else if (2 * bytes >= bytes_) {
      bytes_ = std::min(2 * bytes_, kMostBytes);
    }
  }

 private:
  static constexpr int64_t kSlowStepMs = 1'000;
  // The shares rotate, so a node that holds its lease but achieves nothing only delays its share.
  static constexpr int64_t kRotationMs = 60'000;

  uint64_t bytes_ = kLeastBytes;
};

}  // namespace openefs::control
