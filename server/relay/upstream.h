// A TLS connection to a front-end's tunnel port.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <memory>
#include <span>

#include "absl/status/statusor.h"
#include "common/buffer.h"
#include "common/tls/client_context.h"
#include "common/tls/stream.h"

namespace openefs::relay {

boost::asio::awaitable<void> SleepMs(int64_t ms);

// On the thread of its executor only. Every error is UNAVAILABLE, and the end of the connection.
class Upstream : public std::enable_shared_from_this<Upstream> {
 public:
  explicit Upstream(const boost::asio::any_io_executor& executor)
      : socket_(executor), deadline_(executor) {}
  ~Upstream() { Close(); }

  // Once. `own` may be null; it and `context` live until the end.
  boost::asio::awaitable<absl::Status> Connect(boost::asio::ip::tcp::endpoint endpoint,
                                               const tls::ClientContext& context,
                                               const tls::Credential* own, int64_t timeout_ms);

  // The results of a procedure of server/rpc/tunnel_protocol.h. Nothing else may be under way.
  boost::asio::awaitable<absl::StatusOr<Buffer>> Call(uint32_t procedure, int64_t timeout_ms);

  // Whether TCP has retransmitted for seconds without hearing from the other host.
  bool IsCutOff();

  void Close();

  // After Connect, and before Close.
  tls::Stream& stream() { return *stream_; }
  boost::asio::ip::tcp::socket& socket() { return socket_; }

 private:
  void CloseAfter(int64_t timeout_ms);
  absl::Status Fail(const std::string& reason);
  boost::asio::awaitable<bool> Send(const std::string& bytes);
  boost::asio::awaitable<bool> Receive(std::span<char> space);

  boost::asio::ip::tcp::socket socket_;
  std::unique_ptr<tls::Stream> stream_;
  boost::asio::steady_timer deadline_;
  uint32_t last_xid_ = 0;
  bool timed_out_ = false;
};

}  // namespace openefs::relay
