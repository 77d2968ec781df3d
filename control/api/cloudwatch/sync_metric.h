// TimeSinceLastSync, which follows from a replication's records instead of a meter.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "control/api/cloudwatch/metrics.h"
#include "control/api/efs/call.h"

namespace openefs::control::cloudwatch {

inline constexpr char kDestinationDimension[] = "DestinationFileSystemId";

const Metric& TimeSinceLastSync();

// `file_system` is either side of a replication of the caller. Empty: there is none.
std::string DestinationDimensionOf(const efs::Call& call, const std::string& file_system);

// Has one sample a minute. Adds its work to `rows_read`. Blocks.
absl::StatusOr<Periods> ReadTimeSinceLastSync(const efs::Call& call, const std::string& file_system,
                                              MinuteRange range, int64_t period_s,
                                              int64_t* rows_read);

}  // namespace openefs::control::cloudwatch
