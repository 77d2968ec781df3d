// What `cluster init` and `join` check about a host before they write or start anything.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "host/connection/remarks.h"
#include "host/setup/host_options.h"
#include "host/setup/host_roles.h"

namespace openefs {

// FAILED_PRECONDITION: a role could not start, because of its address, a port or its disk. With
// --no-start only the disks are checked.
absl::Status CheckHostIsFit(const HostOptions& options, const std::vector<HostRole>& roles);

// The part about ports. It can pass by mistake while a role starts.
absl::Status CheckPortsOfRole(const HostRole& role);

// Notes which new data disks look unmounted, or are parts of one disk.
void WarnOfDoubtfulDisks(const HostOptions& options, const std::vector<HostRole>& roles,
                         Remarks& remarks);

}  // namespace openefs
