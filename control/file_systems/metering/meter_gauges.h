// What Prometheus is told of the meter of each file system.
#pragma once

#include <vector>

#include "common/metrics/gauge_table.h"
#include "proto/meter.pb.h"

namespace openefs::control {

std::vector<metrics::GaugeTable::Column> MeterColumns();

// A file system has only the gauges that mean something for it, which keeps a scrape of many small.
// `meter` was read with kRecentMinutes (control/core/records/meters.h).
metrics::GaugeTable::Row MeterRow(const pb::MeterResult& meter, const pb::Throughput& effective,
                                  bool has_lifecycle);

}  // namespace openefs::control
