// Exports the verdict for the alerts. Every control node does this, and without a job lease,
// because the verdict matters most when there is no quorum to grant one.
#pragma once

#include <map>
#include <set>
#include <string>

#include "common/metrics/gauge_table.h"
#include "common/periodic_worker.h"
#include "control/health/status/observer.h"
#include "control/health/status/planned_outage.h"

namespace openefs::control {

class HealthMetrics {
 public:
  // `client` outlives it.
  HealthMetrics(metadata::MetadataClient* client, MetadataNodes metadata,
                ClusterObserver::Connect connect);

 private:
  void ExportZones(const Observation& seen);
  void ExportDisks(const Observation& seen);
  void ExportPlannedOutage(PlannedOutage outage);

  metrics::GaugeTable zone_gauges_;
  std::map<std::string, ZoneHealth> exported_zones_;  // the worker's thread only
  metrics::GaugeTable outage_gauges_;
  PlannedOutage exported_outage_;  // the worker's thread only
  metrics::GaugeTable disk_gauges_;
  std::set<std::string> exported_disks_;  // the worker's thread only
  PeriodicWorker worker_;
};

}  // namespace openefs::control
