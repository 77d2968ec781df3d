#include "control/health/status/maintenance_status.h"

#include <boost/json/object.hpp>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/core/records/maintenance_record.h"
#include "control/health/status/phrases.h"

namespace openefs::control {
namespace {

uint64_t WindowSecondsLeft(const Observation& seen, const MaintenanceWindow& window) {
  return (TimeLeftMs(window, seen.state.time_ms()) + 999) / 1'000;
}

HealthFinding FindingOfWindow(const Observation& seen, const std::vector<ClusterHost>& hosts,
                              const MaintenanceWindow& window) {
  const bool is_cluster = window.host().empty();
  std::vector<std::string> away;
  for (const ClusterHost& host : hosts) {
    const bool is_covered = is_cluster || host.name == window.host();
    if (is_covered && StateOfHost(seen, host) != HostState::kUp) away.push_back(host.name);
  }
  const uint64_t seconds = WindowSecondsLeft(seen, window);
  std::string text =
      absl::StrCat(is_cluster ? "The cluster" : "Host " + window.host(), " is in maintenance (",
                   window.reason().empty() ? "" : window.reason() + "; ",
                   seconds == 0 ? "expiring" : TimeLeftText(seconds), ").");
  const std::string end =
      "openefs cluster maintenance end " + (is_cluster ? "--all" : AsShellWord(window.host()));
  if (away.empty())
    return {Health::kHealthy, DataSafety::kSafe, text, {end, "when the work is done"}};
  absl::StrAppend(&text, " Nodes are down on ", absl::StrJoin(away, ", "),
                  ", and are not rebuilt elsewhere meanwhile.");
  return {Health::kDegraded,
          DataSafety::kSafe,
          text,
          {end, "when they are back; add --force to stop waiting for them"}};
}

}  // namespace

bool IsInMaintenance(const Observation& seen, const ClusterHost& host) {
  return metadata::FindWindow(seen.maintenance, host.name) != nullptr ||
         metadata::FindWindow(seen.maintenance, "") != nullptr;
}

std::vector<HealthFinding> MaintenanceFindings(const Observation& seen) {
  const std::vector<ClusterHost> hosts = HostsOf(seen);
  std::vector<HealthFinding> findings;
  for (const MaintenanceWindow& window : seen.maintenance.windows()) {
    findings.push_back(FindingOfWindow(seen, hosts, window));
  }
  return findings;
}

boost::json::array DescribeMaintenance(const Observation& seen) {
  boost::json::array windows;
  for (const MaintenanceWindow& window : seen.maintenance.windows()) {
    boost::json::object described = {{"host", window.host()},
                                     {"whole_cluster", window.host().empty()},
                                     {"reason", window.reason()},
                                     {"started_ms", window.started_ms()},
                                     {"seconds_left", WindowSecondsLeft(seen, window)}};
    windows.push_back(std::move(described));
  }
  return windows;
}

}  // namespace openefs::control
