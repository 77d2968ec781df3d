// How much a background job may have under way: repair, moves between storage classes, changes of a
// data key. The job tells the leader that it floods, as a front-end does for a client, and keeps to
// the window of floods, which shrinks while quiet clients are late (docs/internals/qos.md).
#pragma once

#include <cstdint>
#include <optional>

#include "common/random.h"
#include "control/scheduler/job.h"

namespace openefs::control {

// It counts pieces of work of up to 1 MiB. One thread.
class BackgroundWindow {
 public:
  // Even in a cluster that never has room, a job must come to an end: it keeps so many pieces under
  // way on average.
  static constexpr double kLeastWindow = 0.5;
  static constexpr double kMostWindow = 64;
  static constexpr int64_t kLongestRestMs = 5'000;

  // ---- for a job that begins a piece whenever one has ended

  // How many may be under way, at least one. Asks the leader if that is due, for up to 100 ms.
  uint32_t Pieces(JobContext& context);

  // ---- for a job that works in rounds

  // How many pieces the next round may have under way at once.
  uint32_t runs() const;
  // How long to rest after `work_ms` of such rounds, so that the average is within the window.
  int64_t RestMs(int64_t work_ms) const;
  // Asks the leader for the window, and rests that long.
  void Rest(JobContext& context, int64_t work_ms);

 private:
  void Update(JobContext& context);
  // Nothing: it does not answer at once.
  std::optional<pb::GrantsResult::Grant> AskLeader(JobContext& context);
  void Follow(const pb::GrantsResult::Grant& grant);

  const uint64_t id_ = SystemRandom::Get()->Next64();
  double window_ = 4;
  bool clients_work_ = true;          // as the leader said last
  double flood_window_ = 0;           // the same; 0: nobody is late
  int64_t asked_ms_ = INT64_MIN / 2;  // when the last question ended
};

}  // namespace openefs::control
