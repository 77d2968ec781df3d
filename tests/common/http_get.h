// One HTTP request over a plain socket, for tests.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <string>

namespace openefs {

// The whole answer with its head; empty when nobody answers at the loopback address of `family`.
inline std::string HttpGet(int port, const std::string& target, int family = AF_INET) {
  const int fd = ::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  sockaddr_in6 address6{};
  address6.sin6_family = AF_INET6;
  address6.sin6_port = address.sin_port;
  address6.sin6_addr = in6addr_loopback;
  std::string answer;
  if ((family == AF_INET
           ? ::connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address)
           : ::connect(fd, reinterpret_cast<sockaddr*>(&address6), sizeof address6)) == 0) {
    const std::string request =
        "GET " + target + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    if (::send(fd, request.data(), request.size(), MSG_NOSIGNAL) > 0) {
      char chunk[4096];
      for (ssize_t got; (got = ::recv(fd, chunk, sizeof chunk, 0)) > 0;) {
        answer.append(chunk, static_cast<size_t>(got));
      }
    }
  }
  ::close(fd);
  return answer;
}

}  // namespace openefs
