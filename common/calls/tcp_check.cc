#include "common/calls/tcp_check.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

#include "common/host_port.h"
#include "common/name_cache.h"

namespace openefs::calls {
namespace {

// Also the time that an attempt gets.
constexpr int64_t kTcpCheckEveryMs = 5'000;

}  // namespace

TcpCheck::~TcpCheck() { End(false); }

bool TcpCheck::Accepts(int64_t now_ms) {
  pollfd attempt{.fd = socket_, .events = POLLOUT, .revents = 0};
  if (socket_ >= 0 && ::poll(&attempt, 1, 0) == 1) End(attempt.revents == POLLOUT);
  if (now_ms >= next_attempt_ms_) {
    // An outcome from before a gap in the polling says nothing about the present fault.
    if (socket_ >= 0 || now_ms - next_attempt_ms_ > kTcpCheckEveryMs) End(false);
    next_attempt_ms_ = now_ms + kTcpCheckEveryMs;
    Begin();
  }
  return accepted_;
}

void TcpCheck::Begin() {
  const std::optional<ResolvedAddresses> hosts = FindAddresses(HostIn(address_));
  if (!hosts.has_value() || !hosts->ok()) return End(false);
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo((*hosts)->front().c_str(), PortIn(address_).c_str(), &hints, &found) != 0) {
    return;
  }
  socket_ = ::socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  const bool began = socket_ >= 0 && (::connect(socket_, found->ai_addr, found->ai_addrlen) == 0 ||
                                      errno == EINPROGRESS);
  ::freeaddrinfo(found);
  if (!began) End(false);
}

void TcpCheck::End(bool accepted) {
  if (socket_ >= 0) ::close(std::exchange(socket_, -1));
  accepted_ = accepted;
}

}  // namespace openefs::calls
