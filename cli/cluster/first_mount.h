// What `init` and `join` say last: how to mount the first file system, or what it waits for.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "host/setup/host_roles.h"

namespace openefs::cli {

// After --no-start.
void PrintHowToStart(const std::string& config_dir);

// Waits until `front_end` serves the first file system, unless hosts are missing for it.
absl::Status PrintFirstMount(const std::string& config_dir, const HostRole& front_end);

}  // namespace openefs::cli
