// The command with which a Linux client mounts a front-end.
#pragma once

#include <string>

namespace openefs::cli {

// With the options EFS recommends; `address` is an IP address. `tls`: by RFC 9289.
std::string MountLine(const std::string& address, int port, bool tls = false);

// Whether a server that listens at it listens at all addresses of its machine. Clients there use
// any of them.
bool IsAnyAddress(const std::string& address);

}  // namespace openefs::cli
