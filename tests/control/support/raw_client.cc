#include "tests/control/support/raw_client.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"

namespace openefs::control {

RawClient::RawClient(uint16_t port) : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  REQUIRE(fd_ >= 0);
  const timeval patience{10, 0};
  ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  REQUIRE(::connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
}

RawClient::~RawClient() {
  if (fd_ >= 0) ::close(fd_);
}

bool RawClient::Send(const std::string& bytes) {
  size_t sent = 0;
  while (sent < bytes.size()) {
    const ssize_t n = ::send(fd_, bytes.data() + sent, bytes.size() - sent, MSG_NOSIGNAL);
    if (n <= 0) return false;
    sent += static_cast<size_t>(n);
  }
  return true;
}

bool RawClient::ReadMore() {
  char buffer[65536];
  const ssize_t n = ::recv(fd_, buffer, sizeof buffer, 0);
  if (n > 0) received_.append(buffer, static_cast<size_t>(n));
  return n > 0;
}

std::optional<RawAnswer> RawClient::Receive(bool has_body) {
  size_t end = 0;
  while ((end = received_.find("\r\n\r\n")) == std::string::npos) {
    if (!ReadMore()) return std::nullopt;
  }
  RawAnswer answer;
  REQUIRE(absl::SimpleAtoi(received_.substr(received_.find(' ') + 1, 3), &answer.status));
  size_t at = received_.find("\r\n") + 2;
  while (at < end + 2) {
    const size_t colon = received_.find(": ", at);
    const size_t line_end = received_.find("\r\n", at);
    answer.headers[absl::AsciiStrToLower(received_.substr(at, colon - at))] =
        received_.substr(colon + 2, line_end - colon - 2);
    at = line_end + 2;
  }
  received_.erase(0, end + 4);
  const auto length = answer.headers.find("content-length");
  size_t bytes = 0;
  if (has_body && length != answer.headers.end()) {
    REQUIRE(absl::SimpleAtoi(length->second, &bytes));
  }
  while (received_.size() < bytes) {
    if (!ReadMore()) return std::nullopt;
  }
  answer.body = received_.substr(0, bytes);
  received_.erase(0, bytes);
  return answer;
}

bool RawClient::AnswersWithin(int ms) {
  pollfd wait{fd_, POLLIN, 0};
  return ::poll(&wait, 1, ms) == 1;
}

bool RawClient::ClosedWithin(int ms) { return AnswersWithin(ms) && !ReadMore(); }

}  // namespace openefs::control
