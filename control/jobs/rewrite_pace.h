// The pace of rewriting that nobody waits for: moves between storage classes, and changes of a data
// key. The job tells the leader that it floods, as a front-end does for a client, and keeps to the
// window of floods, which shrinks while quiet clients are late (docs/throughput.md).
#pragma once

#include <cstdint>
#include <optional>

#include "common/random.h"
#include "control/jobs/job.h"

namespace openefs::control {

// One thread.
class RewritePace {
 public:
  // Even in a cluster that never has room, moves must come to an end: the job keeps so many runs
  // under way on average.
  static constexpr double kLeastWindow = 0.5;
  static constexpr double kMostWindow = 64;
  static constexpr int64_t kLongestRestMs = 5'000;

  // How many runs the next round may have under way at once.
  uint32_t runs() const;

  // How long to rest after `work_ms` of such rounds, so that the average is within the window.
  int64_t RestMs(int64_t work_ms) const;
  // Asks the leader for the window, and rests that long.
  void Rest(JobContext& context, int64_t work_ms);

 private:
  // Nothing: it does not answer at once.
  std::optional<pb::GrantsResult::Grant> AskLeader(JobContext& context);
  void Follow(const pb::GrantsResult::Grant& grant);

  const uint64_t id_ = SystemRandom::Get()->Next64();
  double window_ = 4;
  bool clients_work_ = true;  // as the leader said last
  int64_t asked_ms_ = 0;
};

}  // namespace openefs::control
