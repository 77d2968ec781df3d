// How `openefs mount` asks the host's relay for a tunnel: one line of JSON each way, over a Unix
// socket in the relay's state directory that only its owner can use.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "server/relay/relay.h"

namespace openefs::cli {

// Answers until SIGTERM or SIGINT, which the caller has blocked. It checks the target, and opens a
// tunnel that ends after its last unmount.
absl::Status ServeTunnelRequests(relay::Relay& relay, const std::string& state_dir);

// FAILED_PRECONDITION: no relay listens. Other errors are those of Relay::Check and Relay::Open.
absl::StatusOr<relay::Entrance> RequestTunnel(const std::string& state_dir,
                                              const relay::Target& target);

}  // namespace openefs::cli
