// What `cluster init --metadata` and `cluster join --member` share: each writes one role's file.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/config/role_config.h"

namespace openefs::cli::legacy {

struct Endpoint {
  std::string host;  // a name, or an address without brackets
  int port = 0;

  std::string ToString() const;
};

// Parses HOST or HOST:PORT.
absl::StatusOr<Endpoint> ParseHost(const std::string& text, int default_port);

// Empty where the host is a name, on which metrics cannot be served.
std::string MetricsAddressOf(Role role, const Endpoint& self);

// FAILED_PRECONDITION: the role's data directory is not empty.
absl::Status CheckDirectoryIsFree(const RoleConfig& config);

// Never overwrites a file. These commands carry no secret between hosts, so the file says
// `allow_plaintext: true`, and a warning is printed.
absl::Status WriteNewRoleFile(RoleConfig config, const std::string& path);

}  // namespace openefs::cli::legacy
