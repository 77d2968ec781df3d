#include "host/roles/free_port.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace openefs {
namespace {

constexpr int kTries = 100;

// Ports that wait only for the rest of old connections count as free, as for who listens there.
bool IsFree(int port) {
  const int probe = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (probe < 0) return true;  // whoever listens will say what is wrong
  const int on = 1;
  (void)::setsockopt(probe, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const bool free = ::bind(probe, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 &&
                    ::listen(probe, 1) == 0;
  ::close(probe);
  return free;
}

}  // namespace

int FreePort(int port) {
  for (int next = port; next < port + kTries; ++next) {
    if (IsFree(next)) return next;
  }
  return port;
}

}  // namespace openefs
