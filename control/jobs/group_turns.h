// Which groups a job asks for work in a round. Every question wakes a quiet group, so those that
// had nothing to do take turns.
#pragma once

#include <set>
#include "absl/functional/function_ref.h"
#include "control/jobs/job.h"

namespace openefs::control {

// One thread.
class GroupTurns {
 public:
  using Visit = absl::FunctionRef<absl::StatusOr<RoundEnd>(GroupId)>;

  // Visits the groups that had work at their last visit, and the next few others: each of them once
  // in 64 rounds at least. A group that fails is logged and holds up no other. An error: all fail.
  absl::StatusOr<RoundEnd> Run(const JobContext& context, Visit visit);
  // The next round visits all.
  void Reset() { idle_.clear(); }

 private:
  void WakeSome();

  std::set<GroupId> idle_;
  std::set<GroupId> failed_;  // at their last visit
  GroupId woken_ = 0;         // last
};

}  // namespace openefs::control
