// A client of no manners, to speak to a server of common/calls.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace openefs::calls {

// Sends one batch of raw bytes, compressed or not; returns what the stream ends with.
absl::StatusCode SendRaw(const std::string& address, const std::string& bytes,
                         const std::string& method = "/openefs.pb.Metadata/Execute",
                         bool compressed = false);

}  // namespace openefs::calls
