#include "common/calls/listener.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/clock.h"
#include "common/host_port.h"
#include "common/limit_use.h"
#include "common/log.h"
#include "common/log_gate.h"

namespace openefs::calls {
namespace {

constexpr int kPauseMs = 100;  // while the process has no descriptor left
constexpr int kSweepMs = 1'000;

struct FreeAddresses {
  void operator()(addrinfo* first) const { ::freeaddrinfo(first); }
};
using Addresses = std::unique_ptr<addrinfo, FreeAddresses>;

// Null: the host has no address.
Addresses Resolve(const std::string& address) {
  const std::string host = HostIn(address);
  const std::string port = PortIn(address);
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (host.empty() || ::getaddrinfo(host.c_str(), port.c_str(), &hints, &found) != 0)
    return nullptr;
  return Addresses(found);
}

in_port_t& PortOf(sockaddr& address) {
  return address.sa_family == AF_INET6 ? reinterpret_cast<sockaddr_in6&>(address).sin6_port
                                       : reinterpret_cast<sockaddr_in&>(address).sin_port;
}

// -1: not a free local address. Connections inherit the options.
int Listen(const addrinfo& address) {
  const int socket =
      ::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_TCP);
  const int on = 1;
  const bool listens =
      socket >= 0 && ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
      ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
      ::bind(socket, address.ai_addr, address.ai_addrlen) == 0 && ::listen(socket, SOMAXCONN) == 0;
  if (listens) return socket;
  if (socket >= 0) ::close(socket);
  return -1;
}

int PortOf(int socket) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  OPENEFS_CHECK(::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size) == 0);
  return ntohs(PortOf(reinterpret_cast<sockaddr&>(address)));
}

// The kernel gives the lowest number that is free, so at least as many are in use.
bool LeavesTooFew(int descriptor) {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 &&
         static_cast<rlim_t>(descriptor) >= DescriptorsForConnections(limit.rlim_cur);
}

void TellOfRefusal(const char* why) {
  static auto* const gate = new LogGate(SystemClock::Get());
  const auto left_out = gate->Pass();
  if (!left_out.has_value()) return;
  Log(LogLevel::kWarning, "common.calls.connection_refused",
      {{"why", why}, {"left_out", *left_out}});
}

}  // namespace

absl::StatusOr<std::unique_ptr<Listener>> Listener::Open(const std::string& address) {
  std::unique_ptr<Listener> listener(new Listener);
  const Addresses addresses = Resolve(address);
  for (addrinfo* each = addresses.get(); each != nullptr; each = each->ai_next) {
    if (listener->port_ != 0)
      PortOf(*each->ai_addr) = htons(static_cast<uint16_t>(listener->port_));
    const int socket = Listen(*each);
    if (socket < 0) continue;
    listener->sockets_.push_back(socket);
    listener->port_ = PortOf(socket);
  }
  listener->wake_ = ::eventfd(0, EFD_CLOEXEC);
  if (!listener->sockets_.empty() && listener->wake_ >= 0) return listener;
  return absl::UnavailableError(
      absl::StrCat("cannot listen on ", address, ": not a free local address"));
}

Listener::~Listener() {
  if (thread_.joinable()) {
    OPENEFS_CHECK(::eventfd_write(wake_, 1) == 0);
    thread_.join();
  }
  for (const int socket : sockets_) ::close(socket);
  if (wake_ >= 0) ::close(wake_);
}

void Listener::Start(UnprovenConnections* unproven, std::function<void(int)> take) {
  unproven_ = unproven;
  take_ = std::move(take);
  thread_ = std::thread([this] { Run(); });
}

void Listener::Run() {
  std::vector<pollfd> events{{.fd = wake_, .events = POLLIN, .revents = 0}};
  for (const int socket : sockets_)
    events.push_back({.fd = socket, .events = POLLIN, .revents = 0});
  for (int64_t swept_ms = 0;;) {
    (void)::poll(events.data(), events.size(), unproven_->empty() ? -1 : kSweepMs);
    if (events.front().revents != 0) return;
    if (const int64_t now_ms = SystemClock::Get()->MonotonicMs(); now_ms - swept_ms >= kSweepMs) {
      unproven_->Sweep();
      swept_ms = now_ms;
    }
    for (size_t i = 1; i < events.size(); ++i) {
      if (events[i].revents != 0) Accept(events[i].fd);
    }
  }
}

void Listener::Accept(int socket) {
  const int connection = ::accept4(socket, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (connection >= 0 && !LeavesTooFew(connection)) {
    unproven_->Add(connection);
    return take_(connection);
  }
  if (connection >= 0) {
    ::close(connection);
    return TellOfRefusal("too many descriptors are in use");
  }
  if (errno != EMFILE && errno != ENFILE && errno != ENOBUFS && errno != ENOMEM) return;
  TellOfRefusal(std::strerror(errno));
  pollfd wake{.fd = wake_, .events = POLLIN, .revents = 0};
  (void)::poll(&wake, 1, kPauseMs);
}

}  // namespace openefs::calls
