#include "control/web/http/http_server.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <chrono>
#include <deque>
#include <initializer_list>
#include <list>
#include <optional>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/ip_range.h"
#include "common/log.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "control/web/http/handler_pool.h"
#include "control/web/http/http_answer.h"
#include "control/web/http/http_socket.h"
#include "control/web/http/origin.h"
#include "control/web/http/request_id.h"

namespace openefs::control {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::awaitable;
using asio::ip::tcp;
using boost::system::error_code;
constexpr auto kUseTuple = asio::as_tuple(asio::use_awaitable);

// Connections that the kernel accepts for us while we are busy.
constexpr int kBacklog = 4096;

// How long accepting pauses when the process has no descriptor left.
constexpr auto kAcceptPause = std::chrono::milliseconds(100);

// How often it is looked for connections that have taken too long.
constexpr auto kSweepInterval = std::chrono::milliseconds(250);

// What is read at once. A usual request has less than 2 KiB.
constexpr size_t kReadBytes = size_t{8} << 10;

// Besides the head, a buffer may hold the beginning of a chunk with its extensions.
constexpr size_t kMaxBufferBytes = 2 * kMaxHeadBytes;

// How long a client may go on sending after its last answer. Closing before would destroy the
// answer on its way: the kernel then resets the connection.
constexpr int64_t kLingerMs = 2'000;

using Parser = http::request_parser<http::string_body>;

std::string Text(boost::beast::string_view text) { return {text.data(), text.size()}; }

HttpResponse RefusalOf(const error_code& error) {
  if (error == http::error::body_limit) {
    return Refusal(413, "RequestEntityTooLarge",
                   absl::StrCat("A request has at most ", kMaxBodyBytes, " bytes of body."));
  }
  if (error == http::error::header_limit || error == http::error::buffer_overflow) {
    return Refusal(
        431, "RequestHeaderSectionTooLarge",
        absl::StrCat("The request line and headers may have at most ", kMaxHeadBytes, " bytes."));
  }
  return Refusal(400, "BadRequest", absl::StrCat("Malformed HTTP/1.1 request: ", error.message()));
}

// False: it comes from the connection, and there is nobody to tell.
bool IsAboutRequest(const error_code& error) {
  return error.category() == make_error_code(http::error::bad_method).category();
}

// RFC 9112 3.2.2: a server must also accept a whole URI.
std::string OriginForm(std::string target) {
  const size_t scheme = target.find("://");
  if (target.starts_with('/') || scheme == std::string::npos) return target;
  const size_t path = target.find('/', scheme + 3);
  return path == std::string::npos ? "/" : target.substr(path);
}

HttpRequest ToRequest(const http::request<http::string_body>& message, std::string client) {
  HttpRequest request;
  request.method = Text(message.method_string());
  request.target = OriginForm(Text(message.target()));
  for (const auto& field : message) {
    request.headers.emplace_back(absl::AsciiStrToLower(Text(field.name_string())),
                                 Text(field.value()));
  }
  request.client = std::move(client);
  return request;
}

enum class State { kIdle, kReceiving, kRunning, kSending, kClosing };
constexpr size_t kStates = 5;

class Engine;
class Connection;
using Line = std::list<std::shared_ptr<Connection>>;

// io thread only. The coroutines of one connection follow each other: one waits for a request,
// reads it and ends; the next one begins with the answer. So a handler that blocks and a client
// that is idle hold no request, parser or answer in memory.
class Connection final : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Engine* engine, tcp::socket socket, std::string client)
      : engine_(engine), socket_(std::move(socket)), client_(std::move(client)) {}

  void Start() { Spawn(Next()); }
  void Answer(HttpResponse response) {
    if (!closed_) Spawn(Send(std::move(response)));
  }
  void Close();  // `this` may be gone afterwards
  bool closed() const { return closed_; }

  // Where the engine has it.
  struct Standing {
    State state = State::kIdle;
    Line::iterator place;
    int64_t since_ms = 0;
    size_t held_bytes = 0;
    size_t answer_bytes = 0;
  };
  Standing standing;

 private:
  void Spawn(awaitable<void> step);
  awaitable<void> Next();
  awaitable<void> Receive();
  awaitable<void> Invite(const Parser& parser);
  awaitable<error_code> ReadMore();
  awaitable<void> Send(HttpResponse response);
  awaitable<void> Linger();

  Engine* const engine_;
  HttpSocket socket_;
  const std::string client_;
  boost::beast::flat_buffer buffer_{kMaxBufferBytes};  // read, but not understood yet
  bool is_new_ = true;                                 // no byte was read
  bool keep_alive_ = false;                            // after the request at hand
  bool head_only_ = false;                             // it is a HEAD
  bool closed_ = false;
};

// Everything that connections share.
class Engine {
 public:
  Engine(HttpServerOptions options, HttpServer::Handler handler, const Clock* clock,
         RandomSource* random)
      : options_(std::move(options)),
        handler_(std::move(handler)),
        clock_(clock),
        random_(random),
        pool_(options_.limits.threads, options_.limits.max_waiting) {}
  ~Engine();

  absl::Status Start();
  void Stop(int64_t grace_ms);
  uint16_t port() const { return port_; }
  void set_tls(tls::ServerContext* context) { tls_ = context; }

  // ---- for connections, on the io thread

  void Enter(Connection& connection, State state);
  // How much it has in memory.
  void Hold(Connection& connection, size_t bytes);
  void HoldAnswer(Connection& connection, size_t bytes);
  void Forget(Connection& connection);
  void Run(std::shared_ptr<Connection> connection, HttpRequest request);
  std::string HeadOf(const HttpResponse& response, bool keep_alive);
  bool stopping() const { return stopping_; }
  tls::ServerContext* tls() const { return tls_; }
  const std::vector<std::string>& proxies() const { return options_.proxies; }

 private:
  absl::Status ListenOn(const std::string& address);
  void SpawnAccept(tcp::acceptor& acceptor);
  awaitable<void> Accept(tcp::acceptor& acceptor);
  void Adopt(tcp::socket socket);
  void Sweep();
  void CloseOlder(State state, int64_t limit_ms);
  bool CloseOldest();
  void CloseAll();
  void BeginStop();
  void NoteQuiet();
  bool WaitUntilQuiet(int64_t timeout_ms);
  HttpResponse Call(const HttpRequest& request, int64_t since_ms);
  Line& LineOf(State state) { return lines_[static_cast<size_t>(state)]; }

  // Constant once it serves.
  const HttpServerOptions options_;
  const HttpServer::Handler handler_;
  const Clock* const clock_;
  RandomSource* const random_;
  uint16_t port_ = 0;
  metrics::Gauge& open_connections_ =
      metrics::GetGauge("openefs_api_connections", "Open API connections");
  metrics::Counter& cut_off_ = metrics::GetCounter(
      "openefs_api_cut_off_total", "Connections closed by a timeout or the connection limit");

  std::atomic<tls::ServerContext*> tls_{nullptr};

  // io thread only.
  std::array<Line, kStates> lines_;  // in each the one first that has been in it longest
  size_t connections_ = 0;
  size_t held_bytes_ = 0;
  size_t answer_bytes_ = 0;
  bool stopping_ = false;

  Mutex mu_;
  CondVar changed_;
  bool quiet_ ABSL_GUARDED_BY(mu_) = false;  // stopping, and the last connection is gone

  asio::io_context context_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_ =
      asio::make_work_guard(context_);
  std::deque<tcp::acceptor> acceptors_;
  asio::steady_timer sweep_{context_};
  HandlerPool pool_;
  std::thread thread_;
};

// ---- Connection

void Connection::Spawn(awaitable<void> step) {
  asio::co_spawn(socket_.executor(), std::move(step),
                 [self = shared_from_this()](const std::exception_ptr& failure) {
                   if (failure) self->Close();  // out of memory, most likely
                 });
}

awaitable<void> Connection::Next() {
  if (buffer_.size() == 0) {
    buffer_.shrink_to_fit();
    engine_->Enter(*this, State::kIdle);
    const error_code error = co_await socket_.AwaitBytes();
    if (error) co_return Close();
  }
  engine_->Enter(*this, State::kReceiving);
  if (std::exchange(is_new_, false)) {
    const error_code error = co_await socket_.Secure(engine_->tls());
    if (error) co_return Close();
  }
  co_await Receive();
}

awaitable<void> Connection::Receive() {
  Parser parser;
  parser.header_limit(kMaxHeadBytes);
  parser.body_limit(kMaxBodyBytes);
  head_only_ = false;
  error_code error;
  bool invited = false;
  while (!error && !parser.is_done()) {
    error = http::error::need_more;
    if (buffer_.size() > 0) buffer_.consume(parser.put(buffer_.data(), error));
    if (error != http::error::need_more) continue;
    if (parser.is_header_done() && !std::exchange(invited, true)) co_await Invite(parser);
    error = co_await ReadMore();
    engine_->Hold(*this, buffer_.capacity() + parser.get().body().size());
  }
  if (closed_) co_return;
  if (!error && !parser.chunked() && parser.get().count(http::field::transfer_encoding) > 0) {
    // RFC 9112 6.3 p4: where such a body ends is anybody's guess, and the guess would decide what
    // the next request is.
    error = http::error::bad_transfer_encoding;
  }
  if (error && !IsAboutRequest(error)) co_return Close();
  keep_alive_ = !error && parser.keep_alive();
  if (error) co_return Answer(RefusalOf(error));
  http::request<http::string_body> message = parser.release();
  head_only_ = message.method() == http::verb::head;
  HttpRequest request = ToRequest(message, client_);
  request.body = std::move(message.body());
  request.secure = socket_.HasTls();
  if (!FindOrigin(engine_->proxies(), request))
    co_return Answer(Refusal(400, "BadRequest", "X-Forwarded-For must list IP addresses."));
  engine_->Run(shared_from_this(), std::move(request));
}

// RFC 9110 10.1.1: who asks first does not send the body before he has an answer.
awaitable<void> Connection::Invite(const Parser& parser) {
  static constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
  if (!absl::EqualsIgnoreCase(Text(parser.get()[http::field::expect]), "100-continue")) co_return;
  std::vector<asio::const_buffer> pieces{asio::buffer(kContinue)};
  co_await socket_.Write(std::move(pieces));  // reading finds errors
}

awaitable<error_code> Connection::ReadMore() {
  const size_t room = std::min(kReadBytes, buffer_.max_size() - buffer_.size());
  if (room == 0) co_return error_code(http::error::buffer_overflow);
  const auto [error, bytes] = co_await socket_.Read(buffer_.prepare(room));
  buffer_.commit(bytes);
  co_return error;
}

awaitable<void> Connection::Send(HttpResponse response) {
  engine_->Enter(*this, State::kSending);
  const bool keep_alive = keep_alive_ && !engine_->stopping();
  const std::string head = engine_->HeadOf(response, keep_alive);
  if (head_only_ || !MayHaveBody(response.status)) response.body.clear();
  engine_->Hold(*this, buffer_.capacity());
  engine_->HoldAnswer(*this, response.body.size());
  std::vector<asio::const_buffer> pieces{asio::buffer(head), asio::buffer(response.body)};
  const error_code error = co_await socket_.Write(std::move(pieces));
  engine_->HoldAnswer(*this, 0);
  if (error) co_return Close();
  if (keep_alive) co_return Spawn(Next());
  co_await Linger();
}

awaitable<void> Connection::Linger() {
  engine_->Enter(*this, State::kClosing);
  error_code gone = socket_.EndSending();
  std::array<char, 4096> unread;
  while (!gone && !engine_->stopping()) {
    const auto [error, bytes] = co_await socket_.Read(asio::buffer(unread));
    gone = error;
  }
  Close();
}

void Connection::Close() {
  if (std::exchange(closed_, true)) return;
  socket_.Close();
  engine_->Forget(*this);
}

// ---- Engine: connections

void Engine::Enter(Connection& connection, State state) {
  if (connection.closed()) return;
  Connection::Standing& standing = connection.standing;
  Line& line = LineOf(state);
  line.splice(line.end(), LineOf(standing.state), standing.place);
  standing.state = state;
  standing.since_ms = clock_->AwakeMs();
}

void Engine::Hold(Connection& connection, size_t bytes) {
  if (connection.closed()) return;
  held_bytes_ += bytes - std::exchange(connection.standing.held_bytes, bytes);
  while (held_bytes_ > options_.limits.max_held_bytes && !LineOf(State::kReceiving).empty()) {
    cut_off_.Add();
    LineOf(State::kReceiving).front()->Close();
  }
}

// Answers have room of their own. By default it holds the batches that four syncs fetch ahead.
void Engine::HoldAnswer(Connection& connection, size_t bytes) {
  constexpr size_t kTimesRoomOfRequests = 6;
  if (connection.closed()) return;
  answer_bytes_ += bytes - std::exchange(connection.standing.answer_bytes, bytes);
  Line& sending = LineOf(State::kSending);
  while (answer_bytes_ > kTimesRoomOfRequests * options_.limits.max_held_bytes &&
         sending.size() > 1) {
    cut_off_.Add();
    sending.front()->Close();
  }
}

void Engine::Forget(Connection& connection) {
  const Connection::Standing& standing = connection.standing;
  held_bytes_ -= standing.held_bytes;
  answer_bytes_ -= standing.answer_bytes;
  --connections_;
  open_connections_.Add(-1);
  const std::shared_ptr<Connection> last = std::move(*standing.place);
  LineOf(standing.state).erase(standing.place);
  NoteQuiet();
}

// What clients lose least by comes first.
bool Engine::CloseOldest() {
  for (const State state : {State::kIdle, State::kClosing, State::kReceiving}) {
    if (LineOf(state).empty()) continue;
    cut_off_.Add();
    LineOf(state).front()->Close();
    return true;
  }
  return false;
}

void Engine::CloseOlder(State state, int64_t limit_ms) {
  const int64_t since_ms = clock_->AwakeMs() - limit_ms;
  Line& line = LineOf(state);
  while (!line.empty() && line.front()->standing.since_ms < since_ms) {
    if (state != State::kIdle) cut_off_.Add();
    line.front()->Close();
  }
}

void Engine::CloseAll() {
  for (Line& line : lines_) {
    while (!line.empty()) line.front()->Close();
  }
}

void Engine::Sweep() {
  sweep_.expires_after(kSweepInterval);
  sweep_.async_wait([this](const error_code& error) {
    if (error) return;
    CloseOlder(State::kIdle, options_.limits.idle_ms);
    CloseOlder(State::kReceiving, options_.limits.receive_ms);
    CloseOlder(State::kSending, options_.limits.send_ms);
    CloseOlder(State::kClosing, kLingerMs);
    Sweep();
  });
}

// ---- Engine: requests

void Engine::Run(std::shared_ptr<Connection> connection, HttpRequest request) {
  Enter(*connection, State::kRunning);
  const std::string kind = options_.kind_of ? options_.kind_of(request) : "";
  auto job = [this, connection, request = std::move(request),
              since_ms = clock_->MonotonicMs()]() mutable {
    HttpResponse response = Call(request, since_ms);
    asio::post(context_,
               [connection = std::move(connection), response = std::move(response)]() mutable {
                 connection->Answer(std::move(response));
               });
  };
  if (!pool_.Submit(kind, std::move(job))) connection->Answer(Busy());
}

// On a thread of the pool.
HttpResponse Engine::Call(const HttpRequest& request, int64_t since_ms) {
  if (clock_->MonotonicMs() - since_ms > options_.limits.max_wait_ms) return Busy();
  try {
    return handler_(request);
  } catch (const std::exception& failure) {
    Log(LogLevel::kError, "api.request_failed", {{"what", failure.what()}});
    return Failure(500, "InternalServerError");
  }
}

std::string Engine::HeadOf(const HttpResponse& response, bool keep_alive) {
  return control::HeadOf(response, clock_->WallMs() / 1000, NewRequestId(*random_), keep_alive);
}

// ---- Engine: listening and stopping

absl::Status Engine::ListenOn(const std::string& address) {
  error_code error;
  const auto ip = asio::ip::make_address(address, error);
  if (error) return absl::InvalidArgumentError("not an IP address: " + address);
  const tcp::endpoint endpoint(ip, port_);
  tcp::acceptor& acceptor = acceptors_.emplace_back(context_);
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(kBacklog, error);
  if (error) {
    return absl::UnavailableError(
        absl::StrCat("cannot listen on ", address, ":", port_, ": ", error.message()));
  }
  port_ = acceptor.local_endpoint().port();
  return absl::OkStatus();
}

absl::Status Engine::Start() {
  port_ = options_.port;
  for (const std::string& address : options_.addresses) {
    const absl::Status status = ListenOn(address);
    if (!status.ok()) return status;
  }
  for (tcp::acceptor& acceptor : acceptors_) SpawnAccept(acceptor);
  Sweep();
  thread_ = std::thread([this] { context_.run(); });
  return absl::OkStatus();
}

void Engine::SpawnAccept(tcp::acceptor& acceptor) {
  asio::co_spawn(context_, Accept(acceptor), [this, &acceptor](const std::exception_ptr& failure) {
    if (failure && !stopping_) SpawnAccept(acceptor);  // there was no memory for one client
  });
}

awaitable<void> Engine::Accept(tcp::acceptor& acceptor) {
  asio::steady_timer pause(context_);
  while (!stopping_) {
    auto [error, socket] = co_await acceptor.async_accept(kUseTuple);
    if (stopping_) co_return;
    if (!error) {
      Adopt(std::move(socket));
    } else if (error != asio::error::connection_aborted) {
      // No descriptor is left, and the kernel would offer the same connection again at once.
      CloseOldest();
      pause.expires_after(kAcceptPause);
      co_await pause.async_wait(kUseTuple);
    }
  }
}

void Engine::Adopt(tcp::socket socket) {
  if (connections_ >= options_.limits.max_connections && !CloseOldest()) return cut_off_.Add();
  error_code gone;
  const tcp::endpoint peer = socket.remote_endpoint(gone);
  if (!gone) socket.set_option(tcp::no_delay(true), gone);
  if (!gone) socket.non_blocking(true, gone);
  if (gone) return;
  const auto connection = std::make_shared<Connection>(this, std::move(socket),
                                                       WithoutMapping(peer.address().to_string()));
  Line& line = LineOf(State::kIdle);
  connection->standing.place = line.insert(line.end(), connection);
  ++connections_;
  open_connections_.Add(1);
  connection->Start();
}

void Engine::BeginStop() {
  stopping_ = true;
  error_code ignored;  // it is closed one way or the other
  for (tcp::acceptor& acceptor : acceptors_) acceptor.close(ignored);
  for (const State state : {State::kIdle, State::kReceiving, State::kClosing}) {
    while (!LineOf(state).empty()) LineOf(state).front()->Close();
  }
  NoteQuiet();
}

void Engine::NoteQuiet() {
  if (!stopping_ || connections_ > 0) return;
  MutexLock lock(mu_);
  quiet_ = true;
  changed_.SignalAll();
}

bool Engine::WaitUntilQuiet(int64_t timeout_ms) {
  const int64_t end_ms = SystemClock::Get()->MonotonicMs() + timeout_ms;
  MutexLock lock(mu_);
  while (!quiet_) {
    const int64_t left_ms = end_ms - SystemClock::Get()->MonotonicMs();
    if (left_ms <= 0) return false;
    changed_.WaitForMs(mu_, left_ms);
  }
  return true;
}

void Engine::Stop(int64_t grace_ms) {
  if (!thread_.joinable()) return;
  asio::post(context_, [this] { BeginStop(); });
  if (!WaitUntilQuiet(grace_ms)) {
    asio::post(context_, [this] { CloseAll(); });
    WaitUntilQuiet(kLingerMs);
  }
}

Engine::~Engine() {
  Stop(0);
  context_.stop();
  if (thread_.joinable()) thread_.join();
  CloseAll();    // this thread is the only one now
  pool_.Stop();  // what still waits for a thread has no client any more
}

}  // namespace

struct HttpServer::Impl : Engine {
  using Engine::Engine;
};

HttpServer::HttpServer(HttpServerOptions options, Handler handler, const Clock* clock,
                       RandomSource* random)
    : impl_(std::make_unique<Impl>(std::move(options), std::move(handler), clock, random)) {}

HttpServer::~HttpServer() = default;

absl::Status HttpServer::Start() { return impl_->Start(); }

uint16_t HttpServer::port() const { return impl_->port(); }

void HttpServer::SetTls(tls::ServerContext* context) { impl_->set_tls(context); }

void HttpServer::Stop(int64_t grace_ms) { impl_->Stop(grace_ms); }

}  // namespace openefs::control
