// Exports the verdict for the alerts. Every control node does this, and without a job lease,
// because the verdict matters most when there is no quorum to grant one.
#pragma once

#include "common/periodic_worker.h"
#include "control/status/observer.h"

namespace openefs::control {

class HealthMetrics {
 public:
  // `client` outlives it.
  HealthMetrics(metadata::MetadataClient* client, MetadataNodes metadata,
                ClusterObserver::Connect connect);

 private:
  PeriodicWorker worker_;
};

}  // namespace openefs::control
