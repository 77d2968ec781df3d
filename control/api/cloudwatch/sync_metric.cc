#include "control/api/cloudwatch/sync_metric.h"

#include <optional>

#include "control/api/protocol/page_marker.h"
#include "control/core/records/typed_records.h"
#include "control/file_systems/replication/configuration.h"
#include "control/file_systems/replication/lag.h"

namespace openefs::control::cloudwatch {
namespace {

std::optional<pb::EfsReplication> ReplicationByDimension(const efs::Call& call,
                                                         const std::string& value) {
  if (!IsIdMarker(value, "fs-")) return std::nullopt;
  return FindReplication(call.records, call.caller.account, value);
}

}  // namespace

const Metric& TimeSinceLastSync() {
  static const auto* metric = new Metric{"TimeSinceLastSync", "Seconds", nullptr};
  return *metric;
}

std::string DestinationDimensionOf(const efs::Call& call, const std::string& file_system) {
  const auto replication = ReplicationByDimension(call, file_system);
  return replication ? DestinationIdOf(*replication) : "";
}

absl::StatusOr<Periods> ReadTimeSinceLastSync(const efs::Call& call, const std::string& file_system,
                                              MinuteRange range, int64_t period_s,
                                              int64_t* rows_read) {
  const auto replication = ReplicationByDimension(call, file_system);
  OPENEFS_RETURN_IF_ERROR(call.records.status());
  if (!replication) return Periods();
  const auto now_ms = ClusterTimeMs(call.services.metadata);
  if (!now_ms.ok()) return now_ms.status();
  const auto lags = ReadLagHistory(call.services.records, *replication, *now_ms);
  if (!lags.ok()) return lags.status();
  *rows_read += std::ssize(*lags);
  Periods periods;
  for (const auto& [minute, lag_ms] : *lags) {
    if (minute < range.from || minute >= range.to) continue;
    const double seconds = static_cast<double>(lag_ms) / 1'000;
    periods[60 * minute - 60 * (minute - range.from) % period_s].Add(
        {1, seconds, seconds, seconds});
  }
  return periods;
}

}  // namespace openefs::control::cloudwatch
