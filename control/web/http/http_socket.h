// The bytes of one connection to the API, in clear or by TLS, as its client begins.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <utility>
#include <vector>

#include "common/tls/stream.h"

namespace openefs::control {

// On the thread of the socket's executor only. Close ends every wait with an error.
class HttpSocket {
 public:
  using Error = boost::system::error_code;

  // `socket` is non-blocking.
  explicit HttpSocket(boost::asio::ip::tcp::socket socket) : socket_(std::move(socket)) {}

  auto executor() { return socket_.get_executor(); }
  bool HasTls() const { return tls_ != nullptr; }

  boost::asio::awaitable<Error> AwaitBytes();
  // After the first AwaitBytes: answers a handshake, if the client begins with one. `context` may
  // be null, and then the handshake is read as a request.
  boost::asio::awaitable<Error> Secure(tls::ServerContext* context);

  // At least one byte, or an error.
  boost::asio::awaitable<std::pair<Error, size_t>> Read(boost::asio::mutable_buffer space);
  boost::asio::awaitable<Error> Write(std::vector<boost::asio::const_buffer> pieces);

  // Tells the client that nothing more comes. Read then gives what it still sends, undecrypted.
  Error EndSending();
  void Close();

 private:
  boost::asio::ip::tcp::socket socket_;
  std::unique_ptr<tls::Stream> tls_;  // null: in clear
  bool sends_ = true;
};

}  // namespace openefs::control
