// Reads the meters of file systems, and draws conclusions from them (docs/users/metering.md).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Forecasts go by the current minute and so many before it.
inline constexpr uint32_t kRecentMinutes = 5;

// Reads all meters at once. A file system is left out if it has no namespace, or if its group does
// not answer within a second. Blocks; any thread.
std::map<FileSystemId, pb::MeterResult> ReadMeters(
    metadata::MetadataClient& client, const std::vector<FileSystemId>& fs_ids,
    uint32_t last_minutes = 0, std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>());

// EFS's PercentIOLimit for the requests of one minute.
double PercentIoLimit(const pb::IoStatistics& minute);

// Rates are metered bytes per second.
struct ThroughputOutlook {
  uint64_t recent_rate = 0;
  uint64_t percent_throttled = 0;          // of recent requests: those that a limit delayed
  double percent_io_limit = 0;             // in the last whole minute
  std::optional<uint64_t> permitted_rate;  // none: there is no limit
  std::optional<uint64_t> credit_bytes;    // none: credits do not decide the rate
  std::optional<uint64_t> rate_without_credits;
  // Until credits end at the recent rate. None: they do not, or this load does not need them.
  std::optional<uint64_t> credit_seconds;
};
// `meter` was read with kRecentMinutes.
ThroughputOutlook OutlookOf(const pb::MeterResult& meter, const pb::Throughput& effective);

}  // namespace openefs::control
