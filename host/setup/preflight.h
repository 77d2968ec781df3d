// What `cluster init` and `join` check about a host before they write or start anything.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "host/setup/host_options.h"
#include "host/setup/host_roles.h"

namespace openefs::cli {

// FAILED_PRECONDITION: a role could not start, because of its address, a port or its disk. With
// --no-start only the disks are checked.
absl::Status CheckHostIsFit(const HostOptions& options, const std::vector<HostRole>& roles);

// The part about ports. It can pass by mistake while a role starts.
absl::Status CheckPortsOfRole(const HostRole& role);

// Says on standard error which new data disks look unmounted, or are parts of one disk.
void WarnOfDoubtfulDisks(const HostOptions& options, const std::vector<HostRole>& roles);

}  // namespace openefs::cli
