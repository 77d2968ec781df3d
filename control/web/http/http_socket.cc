#include "control/web/http/http_socket.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

namespace openefs::control {
namespace {

namespace asio = boost::asio;
using asio::awaitable;
using asio::ip::tcp;
using Error = HttpSocket::Error;
constexpr auto kUseTuple = asio::as_tuple(asio::use_awaitable);

}  // namespace

awaitable<Error> HttpSocket::AwaitBytes() {
  if (sends_ && tls_ != nullptr && tls_->HasUnread()) co_return Error();
  const auto [error] = co_await socket_.async_wait(tcp::socket::wait_read, kUseTuple);
  co_return error;
}

awaitable<Error> HttpSocket::Secure(tls::ServerContext* context) {
  char first = 0;
  const auto [error, bytes] =
      co_await socket_.async_receive(asio::buffer(&first, 1), tcp::socket::message_peek, kUseTuple);
  if (error || !sends_ || first != tls::kFirstByte || context == nullptr) co_return error;
  tls_ = std::make_unique<tls::Stream>(*context, socket_);
  const absl::Status shaken = co_await tls_->Handshake();
  co_return shaken.ok() ? Error() : Error(asio::error::connection_reset);
}

awaitable<std::pair<Error, size_t>> HttpSocket::Read(asio::mutable_buffer space) {
  co_await asio::post(executor(), asio::use_awaitable);  // the other connections' turn
  while (true) {
    Error error;
    const size_t bytes =
        sends_ && tls_ != nullptr
            ? tls_->ReadSome({static_cast<char*>(space.data()), space.size()}, error)
            : socket_.read_some(space, error);
    if (error != asio::error::would_block) co_return std::pair(error, bytes);
    const auto [ended] = co_await socket_.async_wait(tcp::socket::wait_read, kUseTuple);
    if (ended) co_return std::pair(ended, size_t{0});
  }
}

awaitable<Error> HttpSocket::Write(std::vector<asio::const_buffer> pieces) {
  if (!sends_) co_return Error(asio::error::operation_aborted);
  const auto write = [&](auto done) {
    if (tls_ != nullptr) return tls_->Write(std::move(pieces), std::move(done));
    asio::async_write(socket_, std::move(pieces), std::move(done));
  };
  auto token = kUseTuple;
  const auto [error, bytes] =
      co_await asio::async_initiate<decltype(token), void(Error, size_t)>(write, token);
  co_return error;
}

Error HttpSocket::EndSending() {
  sends_ = false;
  if (tls_ != nullptr) tls_->Finish();
  Error gone;
  socket_.shutdown(tcp::socket::shutdown_send, gone);
  return gone;
}

void HttpSocket::Close() {
  sends_ = false;
  if (tls_ != nullptr) tls_->Finish();
  Error ignored;  // there is nothing else that could be done with it
  socket_.close(ignored);
}

}  // namespace openefs::control
