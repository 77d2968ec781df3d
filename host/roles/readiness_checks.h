// What roles check for /readyz. docs/operators/monitoring.md lists the conditions.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "common/stop_signal.h"

namespace openefs::metadata {
class MetadataClient;
struct MetadataStatus;
}  // namespace openefs::metadata

namespace openefs {

// Reads from the system group, which needs its leader and a quorum.
absl::Status CheckClusterAnswers(metadata::MetadataClient& client,
                                 const std::shared_ptr<StopSignal>& signal);

absl::Status CheckReplicasAreCurrent(const metadata::MetadataStatus& status);

}  // namespace openefs
