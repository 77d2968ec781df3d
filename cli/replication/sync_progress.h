// How far the syncs of a replication are.
#pragma once

#include <cstdint>
#include <string>

#include "host/connection/efs_calls.h"

namespace openefs::cli {

// For an item of a configuration's Destinations: its error, or its running or last sync.
std::string SyncProgressText(const boost::json::value& destination);

// Returns the configuration once the destination has a state from after `time_ms`. Prints progress
// on standard error. Fails when the status turns ERROR.
absl::StatusOr<boost::json::object> AwaitSync(EfsCalls& calls, const std::string& file_system,
                                              uint64_t time_ms);

}  // namespace openefs::cli
