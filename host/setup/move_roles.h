// Rewrites the configurations of a host's roles for another address.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "host/setup/host_roles.h"

namespace openefs {

struct HostMove {
  std::string address;  // to advertise
  std::string bind;
  // Metadata nodes that every role must know at these addresses, also the host's own.
  std::vector<MetadataNodeConfig> members = {};
};

// Changes only the keys that hold addresses and the interface; ports stay. It can be repeated after
// an interruption, also for another address.
absl::Status MoveRoles(const std::string& config_dir, const std::vector<HostRole>& roles,
                       const HostMove& move);

}  // namespace openefs
