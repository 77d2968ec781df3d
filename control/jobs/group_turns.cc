#include "control/jobs/group_turns.h"

#include <algorithm>
#include "common/log.h"

namespace openefs::control {

void GroupTurns::WakeSome() {
  constexpr size_t kRoundsOfPass = 64;
  constexpr size_t kLeast = 2;
  for (size_t left = idle_.size() / kRoundsOfPass + kLeast; left > 0 && !idle_.empty(); --left) {
    const auto next = idle_.upper_bound(woken_);
    woken_ = idle_.extract(next == idle_.end() ? idle_.begin() : next).value();
  }
}

absl::StatusOr<RoundEnd> GroupTurns::Run(const JobContext& context, Visit visit) {
  WakeSome();
  RoundEnd end = RoundEnd::kIdle;
  const std::vector<GroupId> groups = NamespaceGroups(*context.cluster);
  for (const GroupId group : groups) {
    if (idle_.contains(group)) continue;
    const absl::StatusOr<RoundEnd> visited = visit(group);
    if (visited.value_or(RoundEnd::kIdle) == RoundEnd::kIdle) idle_.insert(group);
    if (visited.ok()) {
      failed_.erase(group);
      end = std::max(end, *visited);
      continue;
    }
    const bool is_news = failed_.insert(group).second;
    if (absl::IsCancelled(visited.status()) || failed_.size() == groups.size()) return visited;
    if (!is_news) continue;
    Log(LogLevel::kWarning, "control.job.group_failed",
        {{"group", group}, {"error", visited.status().ToString()}});
  }
  return end;
}

}  // namespace openefs::control
