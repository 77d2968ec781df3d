#include "control/health/status/planned_outage.h"

#include <set>

#include "control/health/status/front_end_list.h"
#include "control/health/status/maintenance_status.h"

namespace openefs::control {

PlannedOutage FindPlannedOutage(const Observation& seen, const ClusterVerdict& verdict) {
  if (!seen.error.ok()) return {};
  std::set<std::string> zones, planned, failed;
  for (const ClusterHost& host : HostsOf(seen)) {
    zones.insert(host.zones.begin(), host.zones.end());
    if (IsInMaintenance(seen, host)) {
      planned.insert(host.zones.begin(), host.zones.end());
    } else if (StateOfHost(seen, host) != HostState::kUp) {
      failed.insert(host.zones.begin(), host.zones.end());
    }
  }
  PlannedOutage outage;
  outage.of_cluster = !planned.empty() && failed.empty() && verdict.data == DataSafety::kSafe;
  for (const std::string& zone : zones) {
    outage.by_zone[zone] = planned.contains(zone) && !failed.contains(zone);
    outage.of_cluster &=
        HasFrontEndFor(seen.front_ends, zone) || HasStandbyFor(seen.front_ends, zone);
  }
  return outage;
}

}  // namespace openefs::control
