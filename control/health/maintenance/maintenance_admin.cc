#include "control/health/maintenance/maintenance_admin.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/return_if_error.h"
#include "control/cluster/groups/leader_evacuation.h"
#include "control/cluster/membership/cluster_lease.h"
#include "control/health/maintenance/host_window.h"
#include "control/health/status/front_end_list.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// Another start holds the lock for seconds, and a rolling restart for much longer.
constexpr int64_t kMaintenanceLockPatienceMs = 30'000;
// Addresses move to another zone no sooner than 5.5 s after the system group's leader has moved.
constexpr int64_t kEvacuationPatienceMs = 60'000;
constexpr int64_t kEvacuationPollMs = 300;

}  // namespace

absl::StatusOr<MaintenanceOutcome> MaintenanceAdmin::Find(const std::string& host) {
  seen_ = observer_->Observe(/*await_leader=*/true);
  OPENEFS_RETURN_IF_ERROR(seen_.error);
  MaintenanceOutcome outcome;
  OPENEFS_ASSIGN_OR_RETURN(outcome.window, WindowFor(seen_, host));
  outcome.in_maintenance =
      metadata::FindWindow(seen_.maintenance, outcome.window.host()) != nullptr;
  return outcome;
}

absl::StatusOr<MaintenanceOutcome> MaintenanceAdmin::Check(const MaintenanceRequest& request) {
  OPENEFS_ASSIGN_OR_RETURN(MaintenanceOutcome outcome, Find(request.host));
  OPENEFS_ASSIGN_OR_RETURN(const MaintenanceFacts facts,
                           GatherMaintenanceFacts(*client_, seen_, outcome.window));
  outcome.assessment =
      AssessMaintenance(seen_, outcome.window, facts, request.accept_one_zone_outage);
  return outcome;
}

absl::StatusOr<MaintenanceOutcome> MaintenanceAdmin::Start(const MaintenanceRequest& request) {
  const auto lock =
      ClusterLease::Take(client_, efs_keys::kRestartLease, kMaintenanceLockPatienceMs);
  if (!lock.ok() && !absl::IsDeadlineExceeded(lock.status())) return lock.status();
  OPENEFS_ASSIGN_OR_RETURN(MaintenanceOutcome outcome, Check(request));
  if (!seen_.leaders.contains(kSystemGroup)) {
    return absl::UnavailableError("the metadata has no leader: see `openefs cluster status`");
  }
  std::vector<std::string>& blockers = outcome.assessment.blockers;
  if (!lock.ok() || !(*lock)->Confirm().ok()) {
    blockers.emplace_back("Another host is running `cluster restart` or starting maintenance.");
  }
  if (!blockers.empty() && !request.force) return outcome;

  MaintenanceWindow window = outcome.window;
  if (!outcome.in_maintenance) window.set_started_ms(seen_.state.time_ms());
  if (!request.reason.empty()) window.set_reason(request.reason);
  window.set_left_ms(request.duration_ms);
  window.set_counted_ms(seen_.state.time_ms());
  OPENEFS_ASSIGN_OR_RETURN(const bool opened, OpenWindow(records_, window, seen_.maintenance));
  if (!opened) {
    if (request.force) return absl::AbortedError("another host has just entered maintenance");
    blockers.emplace_back("Another host has just entered maintenance.");
    return outcome;
  }
  outcome.window = std::move(window);
  outcome.in_maintenance = true;
  return outcome;
}

absl::Status MaintenanceAdmin::Evacuate(ReplicaAdmin& replicas, MaintenanceOutcome& outcome) {
  if (outcome.window.host().empty()) return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(const pb::Maintenance maintenance, ReadMaintenance(records_));
  const auto signal = std::make_shared<StopSignal>();
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + kEvacuationPatienceMs;
  bool leads = true;
  bool holds_addresses = true;
  do {
    replicas.Refresh(signal);
    // A group shows no leader in the middle of a transfer.
    leads = EvacuateLeaders(replicas, maintenance) ||
            replicas.LeadersViews().size() < seen_.leaders.size();
    holds_addresses = !HaveAddressesLeft(ListRunningFrontEnds(signal, *client_), outcome.window);
  } while ((leads || holds_addresses) && SystemClock::Get()->MonotonicMs() < deadline_ms &&
           signal->Sleep(kEvacuationPollMs));
  std::vector<std::string>& warnings = outcome.assessment.warnings;
  if (leads)
    warnings.emplace_back("Some leaders have not moved. Clients may wait for an election.");
  if (holds_addresses) warnings.emplace_back("Some addresses may move only when the host stops.");
  return absl::OkStatus();
}

absl::StatusOr<MaintenanceOutcome> MaintenanceAdmin::End(const MaintenanceRequest& request) {
  OPENEFS_ASSIGN_OR_RETURN(MaintenanceOutcome outcome, Find(request.host));
  const std::vector<std::string> away = FindNodesStillAway(seen_, outcome.window);
  if (!away.empty()) {
    outcome.assessment.blockers.push_back(
        absl::StrCat("These nodes are not back: ", absl::StrJoin(away, ", "), "."));
    if (!request.force) return outcome;
  }
  OPENEFS_RETURN_IF_ERROR(CloseWindow(records_, outcome.window.host()));
  outcome.in_maintenance = false;
  return outcome;
}

}  // namespace openefs::control
