// The command with which a Linux client mounts a front-end.
#pragma once

#include <string>

namespace openefs {

// With the options that EFS recommends, but from a privileged port, which every file system
// accepts. `address` is an IP address or a name. `tls`: by RFC 9289. `needs_ipv6`: the name leads
// to the server only by IPv6. It makes and uses /mnt/efs/`directory`, so it hides no disk that is
// mounted below /mnt.
std::string MountLine(const std::string& address, int port, bool tls = false,
                      const std::string& directory = "first", bool needs_ipv6 = false);

// A file system's name if that needs no quoting, or else its id. The console does the same.
std::string MountDirectoryOf(const std::string& id, const std::string& name);

// Whether a server that listens at it listens at all addresses of its machine. Clients there use
// any of them.
bool IsAnyAddress(const std::string& address);

}  // namespace openefs
