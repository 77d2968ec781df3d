// What a client needs in order to reach the tunnel ports of a cluster.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace openefs::relay {

// Of an address that names no port.
inline constexpr uint16_t kUsualTunnelPort = 2050;

struct FrontEnd {
  std::string address;    // HOST or HOST:PORT, with a name or a numeric address
  std::string zone = {};  // empty: unknown

  bool operator==(const FrontEnd&) const = default;
};

struct Cluster {
  std::vector<FrontEnd> front_ends;
  std::string own_zone = {};  // of this host; its front-ends are preferred
  std::string region = "us-east-1";
  std::string ca = {};  // PEM, as `openefs fs ca` prints it
  // What the front-ends' certificates must name. Empty: *.efs.REGION.amazonaws.com.
  std::string server_name = {};
  std::string access_key_id = {};
  std::string secret_access_key = {};

  bool operator==(const Cluster&) const = default;
};

// What a tunnel leads to.
struct Target {
  std::string file_system;        // "fs-..."
  std::string access_point = {};  // "fsap-..."; empty: none

  bool operator==(const Target&) const = default;
};

struct HostAndPort {
  std::string host;  // without brackets
  uint16_t port = kUsualTunnelPort;
};
// Of FrontEnd::address. Nothing: it is malformed.
std::optional<HostAndPort> ParseFrontEndAddress(const std::string& address);

// INVALID_ARGUMENT names what is wrong.
absl::Status Validate(const Cluster& cluster);
absl::Status Validate(const Target& target);

}  // namespace openefs::relay
