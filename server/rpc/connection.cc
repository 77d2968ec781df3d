#include "server/rpc/connection.h"

#include <netinet/tcp.h>

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <exception>
#include <optional>
#include <utility>
#include <vector>

#include "common/log.h"
#include "common/metrics/metrics.h"
#include "common/tls/stream.h"
#include "common/turn.h"
#include "server/rpc/proxy_header.h"

namespace openefs::rpc {
namespace {

using boost::asio::awaitable;
constexpr auto kUseTuple = boost::asio::as_tuple(boost::asio::use_awaitable);

// One connection reads this much before the others of its thread get their turn.
constexpr size_t kTurnBytes = 256 << 10;

// One write takes about this much, in at most this many pieces (as many as Asio passes to the
// kernel at once).
constexpr size_t kWriteBytes = 1 << 20;
constexpr size_t kWritePieces = 64;

constexpr uint32_t kLastFragmentBit = 0x80000000;

struct ConnectionMetrics {
  metrics::Gauge& requests = metrics::GetGauge(
      "openefs_rpc_requests_in_flight", "RPC requests whose reply has not been sent completely");
  metrics::Counter& received =
      metrics::GetCounter("openefs_rpc_received_bytes_total", "Bytes of RPC requests");
  metrics::Counter& sent =
      metrics::GetCounter("openefs_rpc_sent_bytes_total", "Bytes of RPC replies");
  metrics::Counter& malformed = metrics::GetCounter("openefs_rpc_malformed_total",
                                                    "Connections closed because of malformed data");
  metrics::Counter& unwanted = metrics::GetCounter(
      "openefs_rpc_unwanted_total",
      "Connections closed because nothing is exported to the client at that address");
  metrics::Counter& not_secured = metrics::GetCounter(
      "openefs_rpc_tls_refused_total", "Connections closed because TLS or its certificate failed");
  metrics::Counter& timed_out = metrics::GetCounter(
      "openefs_rpc_timed_out_total", "Connections closed because the peer was too slow or idle");
};

ConnectionMetrics& Metrics() {
  static ConnectionMetrics metrics;
  return metrics;
}

// A client with Nagle's algorithm sends the rest of a record only when its start is acknowledged.
// The kernel would delay that ACK by 40 ms, hoping to send it with a reply.
void AcknowledgeNow(boost::asio::ip::tcp::socket& socket) {
  constexpr int kOn = 1;
  (void)::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_QUICKACK, &kOn, sizeof kOn);
}

// True once in each turn of this thread.
bool IsFirstReplyOfTurn() {
  struct Mark final : Deferred {
    void OnTurnEnd() override { is_set = false; }
    bool is_set = false;
  };
  thread_local const auto mark = std::make_shared<Mark>();
  if (mark->is_set) return false;
  mark->is_set = Turn::Defer(mark);
  return true;
}

std::string TextOf(const boost::asio::ip::address& address) {
  return WithoutMapping(address.to_string());
}

// Empty if the peer is gone already.
std::string LocalAddress(const boost::asio::ip::tcp::socket& socket) {
  boost::system::error_code error;
  const auto endpoint = socket.local_endpoint(error);
  return error ? "" : TextOf(endpoint.address());
}

}  // namespace

Connection::Connection(boost::asio::ip::tcp::socket socket,
                       const ConnectionEnvironment& environment, uint64_t id, PortKind port)
    : environment_(environment),
      id_(id),
      port_(port),
      socket_(std::move(socket)),
      room_(socket_.get_executor()),
      assembler_(environment.limits.max_record_bytes, kSmallRecordBytes),
      last_record_ms_(environment.now_ms()) {}

Connection::~Connection() {
  Metrics().requests.Add(-static_cast<int64_t>(requests_));
  environment_.budget->Change(-charged_bytes_);
  ReleaseIncoming(0);
}

void Connection::Start() {
  boost::system::error_code ignored;  // a connection that is gone already shows that when read
  socket_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
  socket_.set_option(boost::asio::socket_base::keep_alive(true), ignored);
  socket_.non_blocking(true, ignored);
  boost::asio::co_spawn(
      socket_.get_executor(),
      [self = shared_from_this()]() -> awaitable<void> {
        co_await self->Begin();
        co_await self->ReadLoop();
      },
      [self = shared_from_this()](std::exception_ptr failure) {
        if (failure) self->Close();  // out of memory
        self->assembler_.Fail();
        self->ReleaseIncoming(0);
      });
}

awaitable<void> Connection::Begin() {
  boost::system::error_code gone;
  const auto peer = socket_.remote_endpoint(gone);
  route_ = {LocalAddress(socket_), gone ? "" : TextOf(peer.address()), peer.port()};
  const auto& balancers = environment_.balancers;
  const bool is_passed_on =
      std::any_of(balancers.begin(), balancers.end(),
                  [&](const IpRange& range) { return range.Contains(route_.client); });
  if (is_passed_on) {
    const std::string balancer = route_.client;
    const absl::Status read = co_await ReadProxyHeader();
    if (!read.ok()) co_return RefuseBalancer(balancer, read);
  }
  if (closed_) co_return;
  if (port_ == PortKind::kTunnel) route_.address = kTunnelAddress;
  state_ = environment_.program->Accept(route_.address, route_.client);
  if (state_ == nullptr) {
    Metrics().unwanted.Add();
    co_return Close();
  }
  const std::optional<bool> wants_tls = co_await WantsTls();
  if (!wants_tls.has_value()) co_return;  // reading finds out what has become of it
  if (*wants_tls && environment_.tls != nullptr) {
    tls_ = std::make_unique<tls::Stream>(*environment_.tls, socket_);
    handshake_began_ms_ = environment_.now_ms();
    co_await Handshake();
  } else if (port_ == PortKind::kTunnel) {
    Metrics().not_secured.Add();
    co_return Close();
  }
  co_await Identify();
}

// Not a byte more is read: what follows may be TLS, which reads the socket itself. CANCELLED:
// nothing came at all.
awaitable<absl::Status> Connection::ReadProxyHeader() {
  handshake_began_ms_ = environment_.now_ms();
  std::string start(kProxyStartBytes, '\0');
  const auto [no_start, bytes] =
      co_await boost::asio::async_read(socket_, boost::asio::buffer(start), kUseTuple);
  if (no_start && bytes == 0) co_return absl::CancelledError("it sent no data");
  if (no_start) co_return absl::InvalidArgumentError("it ends within its first bytes");
  const absl::StatusOr<size_t> rest_bytes = ProxyRestBytes(start);
  if (!rest_bytes.ok()) co_return rest_bytes.status();
  std::string rest(*rest_bytes, '\0');
  const auto [no_rest, _] =
      co_await boost::asio::async_read(socket_, boost::asio::buffer(rest), kUseTuple);
  if (no_rest) co_return absl::InvalidArgumentError("it ends within its PROXY header");
  handshake_began_ms_ = 0;
  const auto addresses = DecodeProxyHeader(start, rest);
  if (!addresses.ok()) co_return addresses.status();
  of_balancer_ = !addresses->has_value();
  if (addresses->has_value()) {
    route_ = {TextOf((*addresses)->destination), TextOf((*addresses)->client),
              (*addresses)->client_port};
  }
  co_return absl::OkStatus();
}

void Connection::RefuseBalancer(const std::string& balancer, const absl::Status& why) {
  // Some balancers only connect to see whether somebody listens.
  if (absl::IsCancelled(why)) return Close();
  Metrics().malformed.Add();
  const std::optional<uint64_t> left_out = environment_.balancer_log->Pass();
  if (left_out) {
    Log(LogLevel::kWarning, "server.balancer_refused",
        {{"balancer", balancer}, {"reason", std::string(why.message())}, {"left_out", *left_out}});
  }
  Close();
}

// A client that wants TLS shows it with its first byte. Nothing: it has gone without one.
awaitable<std::optional<bool>> Connection::WantsTls() {
  char first = 0;
  size_t bytes = 0;
  boost::system::error_code error = boost::asio::error::would_block;
  while (error == boost::asio::error::would_block && !closed_) {
    co_await socket_.async_wait(boost::asio::ip::tcp::socket::wait_read, kUseTuple);
    bytes = socket_.receive(boost::asio::buffer(&first, 1), boost::asio::socket_base::message_peek,
                            error);
  }
  if (error || bytes == 0) co_return std::nullopt;
  co_return first == tls::kFirstByte;
}

// Closes the connection if it fails. The caller has started the time limit.
awaitable<void> Connection::Handshake() {
  const absl::Status status = co_await tls_->Handshake();
  handshake_began_ms_ = 0;
  if (status.ok() || closed_) co_return;
  Log(LogLevel::kDebug, "server.tls_failed", {{"reason", std::string(status.message())}});
  Metrics().not_secured.Add();
  Close();
}

awaitable<void> Connection::Identify() {
  if (closed_) co_return;
  state_->on_park = std::bind_front(&Connection::OnPark, this);
  state_->post = [executor = socket_.get_executor()](std::function<void()> task) {
    boost::asio::post(executor, std::move(task));
  };
  state_->peer_port = route_.client_port;
  std::optional<std::string> certificate;
  if (tls_ != nullptr) certificate = tls_->PeerCertificate();
  if (co_await environment_.program->Identify(state_.get(), std::move(certificate))) co_return;
  (tls_ != nullptr ? Metrics().not_secured : Metrics().unwanted).Add();
  Close();
}

awaitable<void> Connection::ReadLoop() {
  while (!closed_ && !draining_) {
    while (auto record = assembler_.Next()) {
      if (!TakeRecord(std::move(*record))) assembler_.Fail();
      if (probe_.has_value()) co_await AnswerProbe(*std::exchange(probe_, std::nullopt));
      Charge();
      while (Full() && !closed_) co_await WaitForRoom();
      if (assembler_.in_record() && IsOverBudget()) co_await WaitForBudget();
      if (closed_ || draining_) co_return;
    }
    if (assembler_.failed()) {
      Metrics().malformed.Add();
      Close();
      co_return;
    }
    NoteRecordBegin();
    Charge();
    if (assembler_.wanted_bytes() > 0) {
      co_await ReserveRecord();
    } else if (assembler_.in_large_record() || !IsOverBudget()) {
      // A large record that has begun is finished: that, or its time limit, gives its bytes back.
      co_await ReadMore();
    } else {
      assembler_.ReleaseIfIdle();
      co_await WaitUntilReadable();  // a client that has nothing to say does not keep looking
      co_await WaitForBudget();
    }
  }
}

awaitable<void> Connection::ReadMore() {
  // The last read took all there was; between requests nothing more is expected at once.
  if (std::exchange(drained_socket_, false) && !assembler_.in_record()) {
    assembler_.ReleaseIfIdle();
    co_await socket_.async_wait(boost::asio::ip::tcp::socket::wait_read, kUseTuple);
    turn_bytes_ = 0;
    if (IsOverBudget()) co_return;
  }
  const std::span<char> space = assembler_.Space();
  boost::system::error_code error;
  const size_t bytes =
      tls_ != nullptr ? tls_->ReadSome(space, error)
                      : socket_.read_some(boost::asio::buffer(space.data(), space.size()), error);
  if (bytes > 0) {
    drained_socket_ = tls_ == nullptr && bytes < space.size();
    assembler_.Received(bytes);
    received_ms_ = environment_.now_ms();
    Metrics().received.Add(bytes);
    turn_bytes_ += bytes;
    if (turn_bytes_ < kTurnBytes) co_return;
    co_await boost::asio::post(socket_.get_executor(), boost::asio::use_awaitable);
  } else if (error == boost::asio::error::would_block) {
    if (assembler_.in_record()) AcknowledgeNow(socket_);
    assembler_.ReleaseIfIdle();
    co_await socket_.async_wait(boost::asio::ip::tcp::socket::wait_read, kUseTuple);
  } else if (error == boost::asio::error::eof) {
    Drain();  // it may have closed its half only
  } else {
    Close();
  }
  turn_bytes_ = 0;
}

// A record that has begun must become complete in time.
void Connection::NoteRecordBegin() {
  if (!assembler_.in_record()) {
    record_began_ms_ = 0;
  } else if (record_began_ms_ == 0) {
    record_began_ms_ = environment_.now_ms();
  }
}

// False: the stream makes no sense.
bool Connection::TakeRecord(Buffer record) {
  record_began_ms_ = 0;
  const bool ok = IsReply(record.view()) ? TakeReply(record) : StartRequest(std::move(record));
  ReleaseIncoming(0);
  return ok;
}

// False: it is nothing that could be answered.
bool Connection::StartRequest(Buffer record) {
  CallHeader header;
  CallFault fault = DecodeCall(record.view(), &header);
  if (fault == CallFault::kMalformed) return false;
  if (header.is_tls_probe && !MayUpgrade()) fault = CallFault::kBadCredentials;
  // A balancer that asks for itself asks whether somebody answers. Anything else is a client's
  // whose addresses it could not tell, and who must not be taken for the balancer.
  if (of_balancer_ && header.procedure != 0) return false;
  if (of_balancer_ && !environment_.program->IsReady()) return false;
  last_record_ms_ = environment_.now_ms();
  seen_record_ = true;
  ++requests_;
  request_bytes_ += record.size();
  reserved_bytes_ += ReservedFor(record.size());
  ReleaseIncoming(ReservedFor(record.size()));
  Metrics().requests.Add(1);

  Program* const program = FindProgram(header.program);
  const auto accept = [&](AcceptStatus status) {
    const uint32_t version = program == nullptr ? 0 : program->version();
    Answer(EncodeAccepted(header.xid, status, version), {}, record.size());
  };
  if (fault != CallFault::kNone) {
    Answer(EncodeDenied(header.xid, fault), {}, record.size());
  } else if (program == nullptr) {
    accept(AcceptStatus::kProgramUnavailable);
  } else if (header.version != program->version()) {
    accept(AcceptStatus::kProgramMismatch);
  } else if (header.is_tls_probe) {
    probe_ = TlsProbe{header.xid, record.size()};
  } else if (header.procedure == 0) {
    accept(AcceptStatus::kSuccess);  // NULL, as every program has it
  } else {
    ran_request_ = true;
    Call call{header.procedure,
              std::move(header.credentials),
              record.Slice(header.arguments_at, record.size()),
              id_,
              state_.get(),
              record.size(),
              header.xid,
              weak_from_this()};
    boost::asio::co_spawn(socket_.get_executor(), RunRequest(*program, header.xid, std::move(call)),
                          [self = shared_from_this()](const std::exception_ptr&) {});
  }
  return true;
}

Program* Connection::FindProgram(uint32_t number) const {
  if (number == environment_.program->number()) return environment_.program;
  Program* const tunnel = port_ == PortKind::kTunnel ? environment_.tunnel_program : nullptr;
  if (tunnel != nullptr && number == tunnel->number()) return tunnel;
  return environment_.program->Beside(number);
}

awaitable<void> Connection::RunRequest(Program& program, uint32_t xid, Call call) {
  const size_t record_bytes = call.record_bytes;
  ReplyReservation room(*this);
  call.reply_room = &room;
  Results results;
  try {
    results = co_await program.Run(std::move(call));
  } catch (const std::exception& failure) {  // out of memory, most likely
    Log(LogLevel::kError, "server.request_failed", {{"what", failure.what()}});
    results = {AcceptStatus::kSystemError};
  }
  if (results.undecided) Close();
  // A busy thread runs the other connections' ready requests first, and then sends all replies.
  // Alternating between requests and socket writes takes a third more CPU for small requests.
  if (requests_ == 1 && !IsFirstReplyOfTurn()) {
    co_await boost::asio::post(socket_.get_executor(), boost::asio::use_awaitable);
  }
  static const BufferList kNoBody;
  const BufferList& body = results.body == nullptr ? kNoBody : *results.body;
  Answer(EncodeAccepted(xid, results.status, program.version()), body, record_bytes, &room);
}

std::string Connection::WithRecordMark(const std::string& header, size_t body_bytes) {
  const auto mark = static_cast<uint32_t>(header.size() + body_bytes) | kLastFragmentBit;
  std::string bytes;
  bytes.reserve(4 + header.size());
  for (int shift = 24; shift >= 0; shift -= 8) bytes += static_cast<char>(mark >> shift);
  bytes += header;
  return bytes;
}

void Connection::Answer(const std::string& header, const BufferList& body, size_t record_bytes,
                        ReplyReservation* room) {
  if (closed_) return EndRequest(record_bytes);
  const size_t body_bytes = TotalBytes(body);
  std::string start = WithRecordMark(header, body_bytes);
  size_t sent = TryWrite(start, body);
  if (sent == start.size() + body_bytes) {
    EndRequest(record_bytes);
    return CloseIfDrained();
  }
  Reply reply;
  reply.record_bytes = record_bytes;
  reply.pieces.reserve(1 + body.size());
  reply.pieces.push_back(Buffer::FromString(std::move(start)));
  reply.pieces.insert(reply.pieces.end(), body.begin(), body.end());
  for (auto piece = reply.pieces.begin(); sent > 0; ++piece) {
    const size_t skipped = std::min(sent, piece->size());
    *piece = piece->Slice(skipped, piece->size());
    sent -= skipped;
  }
  if (room != nullptr) reply.reserved_bytes = room->PassOn(TotalBytes(reply.pieces));
  Send(std::move(reply));
}

// A lone reply without file data nearly always fits into the socket. It then needs no queue and no
// completion handler. Returns the bytes sent.
size_t Connection::TryWrite(const std::string& start, const BufferList& body) {
  const bool is_alone = !writing_ && requests_ == 1 && !assembler_.in_record();
  if (!is_alone || tls_ != nullptr || body.size() != 1) return 0;
  const std::array<boost::asio::const_buffer, 2> pieces = {
      boost::asio::buffer(start), boost::asio::buffer(body[0].data(), body[0].size())};
  boost::system::error_code ignored;  // the queued write fails too
  const size_t sent = socket_.write_some(pieces, ignored);
  Metrics().sent.Add(sent);
  return sent;
}

void Connection::Send(Reply reply) {
  reply.bytes = TotalBytes(reply.pieces);
  reply_bytes_ += reply.bytes;
  reserved_bytes_ += reply.reserved_bytes;
  replies_.push_back(std::move(reply));
  Charge();
  if (reply_bytes_ > environment_.limits.max_reply_bytes) {
    Metrics().timed_out.Add();
    return CutOff();
  }
  if (writing_) return;
  writing_ = true;
  // Replies that come about in the same turn of the thread go out in one write. A lone reply does
  // not wait for that, because Asio asks the kernel for events before it runs what is posted.
  if (requests_ == 1 && !assembler_.in_record()) return Write();
  write_began_ms_ = environment_.now_ms();
  boost::asio::post(socket_.get_executor(), [self = shared_from_this()] { self->Write(); });
}

void Connection::Write() {
  if (closed_) return;
  std::vector<boost::asio::const_buffer> pieces;
  pieces.reserve(replies_.front().pieces.size());
  size_t bytes = 0;
  while (!replies_.empty() && bytes < kWriteBytes && pieces.size() < kWritePieces) {
    Reply& reply = sending_.emplace_back(std::move(replies_.front()));
    replies_.pop_front();
    bytes += reply.bytes;
    for (const Buffer& piece : reply.pieces) pieces.emplace_back(piece.data(), piece.size());
  }
  write_began_ms_ = environment_.now_ms();
  auto done = [self = shared_from_this()](const boost::system::error_code& error, size_t written) {
    self->Written(error, written);
  };
  if (tls_ != nullptr) return tls_->Write(std::move(pieces), std::move(done));
  boost::asio::async_write(socket_, std::move(pieces), std::move(done));
}

void Connection::Written(const boost::system::error_code& error, size_t bytes) {
  Metrics().sent.Add(bytes);
  for (; !sending_.empty(); sending_.pop_front()) Forget(sending_.front());
  Charge();
  if (closed_) return;
  if (error) return Close();
  writing_ = !replies_.empty();
  if (writing_) return Write();
  CloseIfDrained();
}

// It is sent, or never will be.
void Connection::Forget(const Reply& reply) {
  reply_bytes_ -= reply.bytes;
  reserved_bytes_ -= reply.reserved_bytes;
  environment_.budget->large_replies().GiveBack(replies_held_, reply.reserved_bytes);
  if (!reply.is_call) EndRequest(reply.record_bytes);
}

void Connection::EndRequest(size_t record_bytes) {
  --requests_;
  request_bytes_ -= record_bytes;
  reserved_bytes_ -= ReservedFor(record_bytes);
  environment_.budget->large_records().GiveBack(records_held_, ReservedFor(record_bytes));
  Metrics().requests.Add(-1);
  Charge();
  if (!Full()) room_.cancel();
}

void Connection::Drain() {
  draining_ = true;
  if (upgrading_) return;  // Upgrade closes it after the handshake
  if (state_ != nullptr) state_->End();
  EndCallbacks();
  environment_.budget->large_records().Dismiss(records_held_);
  room_.cancel();
  boost::system::error_code ignored;  // wakes the reader; fails only if the peer is gone
  socket_.shutdown(boost::asio::ip::tcp::socket::shutdown_receive, ignored);
  CloseIfDrained();
}

void Connection::CloseIfDrained() {
  if (draining_ && requests_ == 0 && !upgrading_) Close();
}

void Connection::Close() {
  if (std::exchange(closed_, true)) return;
  draining_ = true;
  if (state_ != nullptr) state_->End();
  EndCallbacks();
  environment_.budget->large_records().Dismiss(records_held_);
  environment_.budget->large_replies().Dismiss(replies_held_);
  for (; !replies_.empty(); replies_.pop_front()) Forget(replies_.front());
  Charge();
  room_.cancel();
  if (tls_ != nullptr) tls_->Finish();
  boost::system::error_code ignored;  // there is nothing else that could be done with it
  socket_.close(ignored);
}

std::string Connection::local_address() const { return LocalAddress(socket_); }

void Connection::CheckTimeouts() {
  if (closed_) return;
  if (state_ != nullptr && !state_->MayGoOn()) return Close();
  const ConnectionLimits& limits = environment_.limits;
  const int64_t now = environment_.now_ms();
  DropSlowCallbacks(now);
  const int64_t quiet_ms = now - last_record_ms_;
  const bool idle =
      requests_ == 0 && !held_up_ &&
      quiet_ms > (seen_record_ ? limits.idle_timeout_ms : limits.first_record_timeout_ms);
  const bool half_record = !Full() && !held_up_ && record_began_ms_ != 0 &&
                           now - record_began_ms_ > limits.record_timeout_ms;
  const bool not_taken = writing_ && now - write_began_ms_ > limits.write_timeout_ms;
  const int64_t handshake_ms = upgrading_ ? limits.upgrade_timeout_ms : limits.handshake_timeout_ms;
  const bool half_handshake = handshake_began_ms_ != 0 && now - handshake_began_ms_ > handshake_ms;
  if (!idle && !half_record && !not_taken && !half_handshake && !IsInTheWay(now)) return;
  Metrics().timed_out.Add();
  CutOff();
}

}  // namespace openefs::rpc
