#include "control/file_systems/metering/meter_gauges.h"

#include <cmath>
#include <optional>

#include "common/metering/storage.h"
#include "control/core/records/meters.h"

namespace openefs::control {
namespace {

metrics::GaugeTable::Column Storage(const char* storage_class) {
  return {"openefs_efs_storage_bytes",
          "StorageBytes: metered bytes by storage class",
          {{"storage_class", storage_class}}};
}

}  // namespace

std::vector<metrics::GaugeTable::Column> MeterColumns() {
  return {
      {"openefs_efs_burst_credit_balance_bytes", "BurstCreditBalance"},
      {"openefs_efs_burst_credit_left_seconds",
       "Time until burst credits run out at the recent rate"},
      {"openefs_efs_permitted_throughput_bytes",
       "PermittedThroughput: metered bytes per second; +Inf without a limit"},
      {"openefs_efs_percent_io_limit", "PercentIOLimit of the last whole minute"},
      Storage("Standard"),
      Storage("IA"),
      Storage("IASizeOverhead"),
      Storage("Archive"),
      Storage("ArchiveSizeOverhead"),
      {"openefs_efs_moving_files", "Files in transition to another storage class"},
      {"openefs_snapshot_bytes", "File data that only snapshots hold"},
  };
}

metrics::GaugeTable::Row MeterRow(const pb::MeterResult& meter, const pb::Throughput& effective,
                                  bool has_lifecycle) {
  const ThroughputOutlook outlook = OutlookOf(meter, effective);
  const pb::UsageRecord& usage = meter.usage();
  const auto of_lifecycle = [&](double value) {
    return has_lifecycle ? std::optional(value) : std::nullopt;
  };
  return {
      meter.credit_bytes(),
      outlook.credit_seconds,
      outlook.permitted_rate.has_value() ? static_cast<double>(*outlook.permitted_rate) : INFINITY,
      outlook.percent_io_limit,
      metering::StandardBytes(usage),
      of_lifecycle(usage.ia_bytes()),
      of_lifecycle(usage.ia_overhead_bytes()),
      of_lifecycle(usage.archive_bytes()),
      of_lifecycle(usage.archive_overhead_bytes()),
      of_lifecycle(usage.moving_files()),
      usage.snapshot_bytes() > 0 ? std::optional<double>(usage.snapshot_bytes()) : std::nullopt};
}

}  // namespace openefs::control
