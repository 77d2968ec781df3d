// TCP ports for servers whose address has to be known before they start. A port that binding to
// port 0 has found is not safe: the kernel may give it to somebody else before the server listens.
// tests/cli/ports.py takes its ports from the same range, and claims them by the same names.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <fstream>
#include <string>

#include "common/check.h"

namespace openefs {
namespace free_port_internal {

// Returns the bound socket, or -1.
inline int Bind(int family, const void* address, size_t size) {
  const int fd = ::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  OPENEFS_CHECK(fd >= 0);
  if (::bind(fd, static_cast<const sockaddr*>(address), static_cast<socklen_t>(size)) == 0) {
    return fd;
  }
  ::close(fd);
  return -1;
}

inline bool IsUnused(int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  const int fd = Bind(AF_INET, &address, sizeof(address));
  if (fd >= 0) ::close(fd);
  return fd >= 0;
}

// The socket stays open, so that its abstract name is taken until the process ends.
inline bool Claim(int port) {
  const std::string name = "openefs-test-port-" + std::to_string(port);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(address.sun_path + 1, name.size());
  return Bind(AF_UNIX, &address, offsetof(sockaddr_un, sun_path) + 1 + name.size()) >= 0;
}

}  // namespace free_port_internal

// A port that nobody listens on, and that no other test gets as long as this process lives.
inline int FreePort() {
  constexpr int kFirst = 23'000, kLast = 65'535;
  int first_ephemeral = 0, last_ephemeral = 0;
  std::ifstream("/proc/sys/net/ipv4/ip_local_port_range") >> first_ephemeral >> last_ephemeral;
  // Where the kernel may give out every port, one of those has to do.
  const bool has_choice = first_ephemeral > kFirst || last_ephemeral < kLast;
  for (int port = kFirst;; ++port) {
    OPENEFS_CHECK(port <= kLast);
    if (has_choice && port >= first_ephemeral && port <= last_ephemeral) continue;
    // The claim comes first, because the probe would be in the way of whoever has the port.
    if (free_port_internal::Claim(port) && free_port_internal::IsUnused(port)) return port;
  }
}

}  // namespace openefs
