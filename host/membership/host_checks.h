// What `cluster init` and `join` refuse alike. Once a role's file is written, no repetition changes
// it, so whatever would keep that role from starting is refused before.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "host/setup/host_roles.h"

namespace openefs {

// The options in the form that a configuration needs. INVALID_ARGUMENT: a host without `roles`
// names a zone that no node can be in.
absl::StatusOr<HostOptions> CheckHostOptions(HostOptions options,
                                             const std::vector<HostRole>& roles);

// INVALID_ARGUMENT: a new front-end would take a port of the host's own roles.
absl::Status CheckPortsDiffer(const std::vector<HostRole>& roles);

}  // namespace openefs
