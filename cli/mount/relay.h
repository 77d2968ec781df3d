// `openefs relay`: the process that carries a host's mounts to one cluster.
#pragma once

#include "absl/status/status.h"
#include "cli/mount/mount_config.h"

namespace openefs::cli {

// Starts it as a systemd unit if that is installed, or else as a daemon that logs to "log" in its
// state directory. It may not listen yet on return. The caller has no other threads.
absl::Status StartRelayInBackground(const MountConfig& config);

}  // namespace openefs::cli
