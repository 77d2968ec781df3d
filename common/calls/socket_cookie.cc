#include "common/calls/socket_cookie.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace openefs::calls {

uint64_t CookieOf(int socket) {
  uint64_t cookie = 0;
  socklen_t size = sizeof cookie;
  return ::getsockopt(socket, SOL_SOCKET, SO_COOKIE, &cookie, &size) == 0 ? cookie : 0;
}

// A copy of the descriptor cannot become another socket.
void CutSocket(int socket, uint64_t cookie) {
  if (cookie == 0 || CookieOf(socket) != cookie) return;
  const int copy = ::fcntl(socket, F_DUPFD_CLOEXEC, 0);
  if (copy < 0) return;
  if (CookieOf(copy) == cookie) (void)::shutdown(copy, SHUT_RDWR);
  ::close(copy);
}

}  // namespace openefs::calls
