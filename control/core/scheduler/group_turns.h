// Which groups a job asks for work in a round. Every question wakes a quiet group, so those that
// had nothing to do take turns.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <set>
#include "absl/functional/function_ref.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

// One thread.
class GroupTurns {
 public:
  using Visit = absl::FunctionRef<absl::StatusOr<RoundEnd>(GroupId)>;

  // Visits the groups that had work at their last visit, and the next few others: each of them once
  // in 64 rounds at least. A group that fails is logged and holds up no other: if it was slow to
  // fail, it is left out until it has answered a question in the background. An error: all fail.
  absl::StatusOr<RoundEnd> Run(const JobContext& context, Visit visit);
  // The next round visits all.
  void Reset() { idle_.clear(); }

 private:
  enum class Probe { kUnderWay, kFailed, kAnswered };

  void WakeSome();
  void StartProbe(const JobContext& context, GroupId group);
  bool IsSilent(const JobContext& context, GroupId group);

  std::map<GroupId, std::shared_ptr<std::atomic<Probe>>> silent_;
  std::set<GroupId> idle_;
  std::set<GroupId> failed_;  // at their last visit
  GroupId woken_ = 0;         // last
};

}  // namespace openefs::control
