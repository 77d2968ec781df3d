#include "server/relay/upstream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <string>
#include <utility>

#include "server/rpc/await.h"
#include "server/rpc/message.h"
#include "server/rpc/tunnel_protocol.h"

namespace openefs::relay {
namespace {

using boost::asio::awaitable;
using boost::asio::ip::tcp;
constexpr auto kUseTuple = boost::asio::as_tuple(boost::asio::use_awaitable);

// Probes use a connection of their own, so they miss the loss of this one alone, as when a NAT
// forgets it or another process takes over a front-end's address. Keepalives find that while the
// client waits for a reply, and IsCutOff while it sends. TCP_USER_TIMEOUT would do both, but it
// also ends a connection that a throttling front-end does not read.
constexpr int kKeepaliveIdleSeconds = 2;
constexpr int kKeepaliveIntervalSeconds = 1;
constexpr int kKeepaliveCount = 3;
constexpr uint32_t kCutOffMs = 5'000;

constexpr uint32_t kFinalFragment = 0x8000'0000;
constexpr uint32_t kMaxAnswerBytes = rpc::kMaxTunnelReasonBytes + 512;

// A connection works without them.
void SetUpstreamOptions(tcp::socket& socket) {
  const auto set = [&socket](int level, int name, int value) {
    (void)::setsockopt(socket.native_handle(), level, name, &value, sizeof value);
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kKeepaliveIdleSeconds);
  set(IPPROTO_TCP, TCP_KEEPINTVL, kKeepaliveIntervalSeconds);
  set(IPPROTO_TCP, TCP_KEEPCNT, kKeepaliveCount);
}

}  // namespace

awaitable<void> SleepMs(int64_t ms) {
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor,
                                  std::chrono::milliseconds(ms));
  co_await timer.async_wait(kUseTuple);
}

awaitable<absl::Status> Upstream::Connect(tcp::endpoint endpoint, const tls::ClientContext& context,
                                          const tls::Credential* own, int64_t timeout_ms) {
  CloseAfter(timeout_ms);
  auto [error] = co_await socket_.async_connect(endpoint, kUseTuple);
  if (!error) socket_.non_blocking(true, error);
  if (error) co_return Fail(error.message());
  SetUpstreamOptions(socket_);
  const absl::StatusOr<ssl_st*> ssl = context.NewConnection(own);
  if (!ssl.ok()) co_return Fail(std::string(ssl.status().message()));
  stream_ = std::make_unique<tls::Stream>(*ssl, socket_);
  const absl::Status shaken = co_await stream_->Handshake();
  if (absl::IsUnauthenticated(shaken)) {
    co_return Fail("its certificate is refused (" + std::string(shaken.message()) +
                   "): check the CA and the region");
  }
  if (!shaken.ok()) co_return Fail("TLS: " + std::string(shaken.message()));
  deadline_.expires_at(boost::asio::steady_timer::time_point::max());
  co_return absl::OkStatus();
}

awaitable<absl::StatusOr<Buffer>> Upstream::Call(uint32_t procedure, int64_t timeout_ms) {
  CloseAfter(timeout_ms);
  const std::string call = rpc::EncodeCall(++last_xid_, rpc::kTunnelProgram, rpc::kTunnelVersion,
                                           procedure, rpc::kAuthNone, "");
  uint32_t mark = htonl(static_cast<uint32_t>(call.size()) | kFinalFragment);
  const std::span<char> mark_bytes(reinterpret_cast<char*>(&mark), sizeof mark);
  const std::string request = std::string(mark_bytes.begin(), mark_bytes.end()) + call;
  if (!co_await Send(request) || !co_await Receive(mark_bytes)) co_return Fail("it disconnected");
  const uint32_t size = ntohl(mark) ^ kFinalFragment;
  if (size > kMaxAnswerBytes) co_return Fail("it is not a tunnel port");
  std::string bytes(size, '\0');
  if (!co_await Receive(bytes)) co_return Fail("it disconnected");
  const Buffer record = Buffer::FromString(std::move(bytes));
  rpc::ReplyHeader reply;
  if (!rpc::DecodeReply(record, &reply) || !reply.success || reply.xid != last_xid_) {
    co_return Fail("it is not a tunnel port");
  }
  deadline_.expires_at(boost::asio::steady_timer::time_point::max());
  co_return record.Slice(reply.results_at, record.size());
}

awaitable<bool> Upstream::Send(const std::string& bytes) {
  if (!socket_.is_open()) co_return false;
  co_return co_await rpc::Await<bool>([&](auto done) {
    stream_->Write({boost::asio::buffer(bytes)},
                   [done = std::move(done)](const boost::system::error_code& error,
                                            size_t /*written*/) mutable { done(!error); });
  });
}

awaitable<bool> Upstream::Receive(std::span<char> space) {
  while (!space.empty() && socket_.is_open()) {
    boost::system::error_code error;
    space = space.subspan(stream_->ReadSome(space, error));
    if (error && error != boost::asio::error::would_block) co_return false;
    if (error) co_await socket_.async_wait(tcp::socket::wait_read, kUseTuple);
  }
  co_return socket_.is_open();
}

bool Upstream::IsCutOff() {
  tcp_info info{};
  socklen_t size = sizeof info;
  return ::getsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
         info.tcpi_retransmits > 0 && info.tcpi_last_ack_recv > kCutOffMs;
}

void Upstream::CloseAfter(int64_t timeout_ms) {
  deadline_.expires_after(std::chrono::milliseconds(timeout_ms));
  deadline_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const std::shared_ptr<Upstream> self = weak.lock();
    // The deadline may have been moved after this call was queued.
    if (cancelled || self == nullptr ||
        self->deadline_.expiry() > std::chrono::steady_clock::now()) {
      return;
    }
    self->timed_out_ = true;
    self->Close();
  });
}

absl::Status Upstream::Fail(const std::string& reason) {
  Close();
  return absl::UnavailableError(timed_out_ ? "it does not answer" : reason);
}

void Upstream::Close() {
  if (stream_ != nullptr) stream_->Finish();
  boost::system::error_code ignored;  // it is closed one way or the other
  socket_.close(ignored);
}

}  // namespace openefs::relay
