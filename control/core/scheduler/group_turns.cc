#include "control/core/scheduler/group_turns.h"

#include <algorithm>
#include "common/log.h"

namespace openefs::control {
namespace {

// A group without a leader fails only after the client's whole patience, which is many times that.
constexpr int64_t kSlowFailureMs = 1'000;

}  // namespace

void GroupTurns::StartProbe(const JobContext& context, GroupId group) {
  const auto probe = silent_[group] = std::make_shared<std::atomic<Probe>>(Probe::kUnderWay);
  auto nothing = std::make_unique<pb::SegmentRequest>();
  nothing->set_group(group);
  nothing->add_operations()->mutable_check_blobs();
  context.metadata.Execute(std::move(nothing), [probe](const auto& response) {
    probe->store(response.ok() ? Probe::kAnswered : Probe::kFailed);
  });
}

bool GroupTurns::IsSilent(const JobContext& context, GroupId group) {
  const auto silent = silent_.find(group);
  if (silent == silent_.end()) return false;
  const Probe probe = silent->second->load();
  if (probe == Probe::kFailed) StartProbe(context, group);
  if (probe == Probe::kAnswered) silent_.erase(silent);
  return probe != Probe::kAnswered;
}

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
    if (idle_.contains(group) || IsSilent(context, group)) continue;
    const int64_t began_ms = context.clock.MonotonicMs();
    const absl::StatusOr<RoundEnd> visited = visit(group);
    if (visited.value_or(RoundEnd::kIdle) == RoundEnd::kIdle) idle_.insert(group);
    if (visited.ok()) {
      failed_.erase(group);
      end = std::max(end, *visited);
      continue;
    }
    const bool is_news = failed_.insert(group).second;
    if (absl::IsCancelled(visited.status()) || failed_.size() == groups.size()) return visited;
    if (context.clock.MonotonicMs() - began_ms >= kSlowFailureMs) StartProbe(context, group);
    if (!is_news) continue;
    Log(LogLevel::kWarning, "control.job.group_failed",
        {{"group", group}, {"error", visited.status().ToString()}});
  }
  return end;
}

}  // namespace openefs::control
