// The limits and the usage of quotas, for Prometheus.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "common/metrics/gauge_table.h"
#include "metadata/client/shards/quota_admin.h"

namespace openefs::control {

class QuotaGauges {
 public:
  explicit QuotaGauges(const std::string& file_system);

  // Replaces all series. They have the quotas' ids, because anybody can read the metrics.
  void Set(const std::vector<metadata::QuotaSummary>& quotas);
  // The series disappear unless this is called again soon: another process may have the job then.
  void KeepShown();

 private:
  metrics::GaugeTable table_;
  std::set<std::string> names_;
};

}  // namespace openefs::control
