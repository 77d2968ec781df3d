// Whether an address accepts TCP connections. A TLS handshake has large packets, so this tells a
// path that drops them from a firewall, where neither lets a channel connect.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

namespace openefs::calls {

// Not thread-safe. Never blocks. Of a host name's addresses it tries the first.
class TcpCheck {
 public:
  explicit TcpCheck(std::string address) : address_(std::move(address)) {}
  ~TcpCheck();
  TcpCheck(const TcpCheck&) = delete;
  TcpCheck& operator=(const TcpCheck&) = delete;

  // The outcome of the last attempt. Polling it starts a new attempt every few seconds.
  bool Accepts(int64_t now_ms);

 private:
  void Begin();
  void End(bool accepted);

  const std::string address_;
  int socket_ = -1;  // of the attempt under way
  int64_t next_attempt_ms_ = 0;
  bool accepted_ = false;
};

}  // namespace openefs::calls
