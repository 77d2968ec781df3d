// A TCP forwarder on 127.0.0.1 that can stop forwarding, as a frozen front-end does.
#pragma once

#include <arpa/inet.h>
#include <poll.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "common/check.h"

namespace openefs::testing {

class FaultyPath {
 public:
  explicit FaultyPath(uint16_t to_port) : to_port_(to_port) {
    sockaddr_in own = Loopback(0);
    socklen_t size = sizeof own;
    OPENEFS_CHECK(::bind(listener_, reinterpret_cast<sockaddr*>(&own), size) == 0 &&
                  ::listen(listener_, 64) == 0 &&
                  ::getsockname(listener_, reinterpret_cast<sockaddr*>(&own), &size) == 0);
    port_ = ntohs(own.sin_port);
    acceptor_ = std::thread([this] { Accept(); });
  }
  ~FaultyPath() {
    stopping_ = true;
    acceptor_.join();
    for (std::thread& thread : forwarders_) thread.join();
    for (const int socket : sockets_) ::close(socket);
    ::close(listener_);
  }

  std::string address() const { return "127.0.0.1:" + std::to_string(port_); }

  std::atomic<bool> frozen = false;
  std::atomic<size_t> bytes = 0;  // forwarded, in both directions

 private:
  static sockaddr_in Loopback(uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return address;
  }

  // False: the path is being destroyed.
  bool AwaitInput(int socket) {
    for (pollfd watched{socket, POLLIN, 0}; !stopping_;) {
      if (::poll(&watched, 1, 10) > 0 && !frozen) return true;
      if (frozen) ::poll(nullptr, 0, 10);
    }
    return false;
  }

  void Accept() {
    while (AwaitInput(listener_)) {
      const int near = sockets_.emplace_back(::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC));
      const int far = sockets_.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
      const sockaddr_in to = Loopback(to_port_);
      (void)::connect(far, reinterpret_cast<const sockaddr*>(&to), sizeof to);  // or it ends below
      forwarders_.emplace_back([this, near, far] { Forward(near, far); });
      forwarders_.emplace_back([this, near, far] { Forward(far, near); });
    }
  }

  void Forward(int from, int to) {
    std::vector<char> buffer(64 << 10);
    while (AwaitInput(from)) {
      const ssize_t size = ::read(from, buffer.data(), buffer.size());
      if (size <= 0) break;
      bytes += size;
      if (::send(to, buffer.data(), size, MSG_NOSIGNAL) != size) break;
    }
    ::shutdown(from, SHUT_RDWR);
    ::shutdown(to, SHUT_RDWR);
  }

  const uint16_t to_port_;
  const int listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  uint16_t port_ = 0;
  std::atomic<bool> stopping_ = false;
  std::vector<int> sockets_;
  std::vector<std::thread> forwarders_;
  std::thread acceptor_;
};

}  // namespace openefs::testing
