// The health check of the zones' NFS probes. It runs after the checks that may name the cause.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/cold_bucket.h"
#include "control/health/status/health_checks.h"
#include "control/health/status/zone_health.h"

namespace openefs::control {

void HealthChecks::CheckZones() {
  const auto is_outage = [](const HealthFinding& finding) {
    return finding.health == Health::kUnavailable;
  };
  if (std::ranges::any_of(findings_, is_outage)) return;
  const bool has_remedy = std::ranges::any_of(findings_, [](const HealthFinding& finding) {
    return finding.health != Health::kHealthy && !finding.remedy.command.empty();
  });
  const bool none_serves =
      seen_.front_ends.complete() &&
      std::ranges::all_of(seen_.front_ends.front_ends(), [](const pb::FrontEnd& front_end) {
        return JudgeProbe(front_end).state >= ZoneState::kStalled;
      });
  for (const auto& [zone, health] : JudgeZones(seen_.front_ends)) {
    if (health.state <= ZoneState::kServing) continue;
    const std::string text = absl::StrCat("NFS in zone ", zone, " is ", ZoneStateName(health.state),
                                          ": ", health.detail, " on ", health.host, ".");
    const Remedy look = {
        "journalctl -e -u 'openefs-*'",
        absl::StrCat("on ", health.host, "; check its load, firewall and MTU to other zones")};
    if (health.state == ZoneState::kSlow && !health.is_overdue) {
      Advise(text);
    } else if (health.state == ZoneState::kFull) {
      // CheckWritablePools says that writers wait.
      if (!BucketMakesRoom(map_, ""))
        Degrade(text, AddHosts("hosts with new disks; or delete files"));
    } else {
      Add(none_serves ? Health::kUnavailable : Health::kDegraded, DataSafety::kSafe, text,
          has_remedy ? Remedy() : look);
    }
  }
}

}  // namespace openefs::control
