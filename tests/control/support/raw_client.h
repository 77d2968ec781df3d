// A client of HTTP that says exactly what a test wants it to.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace openefs::control {

struct RawAnswer {
  int status = 0;
  std::map<std::string, std::string> headers;  // names in lower case
  std::string body;
};

class RawClient {
 public:
  explicit RawClient(uint16_t port);  // of 127.0.0.1
  RawClient(RawClient&& other) noexcept
      : fd_(std::exchange(other.fd_, -1)), received_(std::move(other.received_)) {}
  RawClient& operator=(RawClient&& other) noexcept {
    std::swap(fd_, other.fd_);
    std::swap(received_, other.received_);
    return *this;
  }
  ~RawClient();

  // False: the server has closed the connection.
  bool Send(const std::string& bytes);
  // The next answer; an interim one (1xx) is an answer too. Nothing: the connection has ended
  // first, or nothing came for ten seconds. `has_body`: false for answers to HEAD.
  std::optional<RawAnswer> Receive(bool has_body = true);
  // Whether an answer, or the connection's end, can be had within `ms`.
  bool AnswersWithin(int ms);
  // Whether the server closes the connection within `ms`.
  bool ClosedWithin(int ms);

 private:
  bool ReadMore();

  int fd_;
  std::string received_;
};

}  // namespace openefs::control
