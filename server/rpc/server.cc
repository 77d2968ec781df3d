#include "server/rpc/server.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <deque>
#include <future>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/host_port.h"
#include "common/log.h"
#include "common/log_gate.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "common/return_if_error.h"

namespace openefs::rpc {
namespace {

using boost::asio::awaitable;
using boost::asio::ip::tcp;
constexpr auto kUseTuple = boost::asio::as_tuple(boost::asio::use_awaitable);

// Connections that the kernel accepts for us while we are busy.
constexpr int kBacklog = 4096;

// How long accepting pauses when the process has no descriptor left: one request may end by then.
constexpr auto kAcceptPause = std::chrono::milliseconds(100);

// How often connections' time limits are looked at.
constexpr auto kSweepInterval = std::chrono::seconds(1);
// Programs decide anew about each connection when policies have changed. Requests have their turn
// in between.
constexpr int64_t kSweepTurnMs = 2;

std::atomic<uint64_t> next_connection_id{1};

// Of a listening socket, whose connections have it from their first byte: one that begins under an
// algorithm that paces (BBR) goes on being paced, with a timer for every 64 KiB, whatever it is
// given later.
void SetCongestionControl(tcp::acceptor& acceptor, const std::string& name) {
  if (name == kSystemCongestionControl) return;
  const auto length = static_cast<socklen_t>(name.size());
  if (::setsockopt(acceptor.native_handle(), IPPROTO_TCP, TCP_CONGESTION, name.data(), length) ==
      0) {
    return;
  }
  Log(LogLevel::kWarning, "server.congestion_control_unavailable",
      {{"name", name}, {"error", std::strerror(errno)}});
}

// The kernel would otherwise take megabytes of replies for each client that does not read. Bytes
// that are sent and not acknowledged do not count, so a long link stays full.
void LimitUnsentBytes(tcp::acceptor& acceptor) {
  constexpr int kUnsentBytes = 128 << 10;
  (void)::setsockopt(acceptor.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kUnsentBytes,
                     sizeof kUnsentBytes);
}

}  // namespace

struct TcpServer::Impl : std::enable_shared_from_this<TcpServer::Impl> {
  // Connections of one io thread; used on it only.
  struct Shard {
    explicit Shard(boost::asio::io_context& io) : context(io), sweep(io) {}
    boost::asio::io_context& context;
    boost::asio::steady_timer sweep;
    absl::flat_hash_map<uint64_t, std::weak_ptr<Connection>> connections;
    bool stopping = false;
  };
  struct Listener {
    Listener(Shard& home, tcp::endpoint at, PortKind of_kind, bool always)
        : endpoint(std::move(at)),
          kind(of_kind),
          stays(always),
          acceptor(home.context),
          pause(home.context) {}
    const tcp::endpoint endpoint;
    const PortKind kind;
    const bool stays;  // until the server stops
    // On its thread, once it accepts.
    tcp::acceptor acceptor;
    boost::asio::steady_timer pause;
  };
  using ListenerPtr = std::shared_ptr<Listener>;

  Impl(ServerOptions o, IoPool* io, const Clock* clock)
      : options(std::move(o)),
        budget(options.max_held_bytes),
        environment{nullptr,
                    options.limits,
                    [clock] { return clock->AwakeMs(); },
                    &budget,
                    options.proxy_protocol_from,
                    &balancer_log},
        balancer_log(clock),
        refusal_log(clock) {
    for (size_t i = 0; i < io->size(); ++i) shards.emplace_back(io->at(i));
  }

  absl::Status ListenOn(const std::string& address, PortKind kind, bool stays)
      ABSL_LOCKS_EXCLUDED(listeners_mu);
  boost::system::error_code Open(Listener& listener) const;
  bool Covers(const boost::asio::ip::address& address, PortKind kind) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(listeners_mu);
  void StartAccepting(const ListenerPtr& listener);
  // Those for which `which` holds. Each result comes when one is closed.
  template <typename Which>
  std::vector<std::future<void>> CloseListeners(Which which) ABSL_LOCKS_EXCLUDED(listeners_mu);
  template <typename Loop>
  void Spawn(boost::asio::io_context& context, Loop loop);
  awaitable<void> AcceptLoop(Listener& listener);
  void Adopt(Shard& shard, tcp::socket socket, PortKind kind);
  awaitable<void> SweepLoop(Shard& shard);
  // Runs `work` on the shard's thread and waits for it.
  template <typename Work>
  void RunOn(Shard& shard, Work work);
  bool WaitUntilGone(int64_t timeout_ms);

  void Began() {
    MutexLock lock(mu);
    ++alive;
  }
  void Ended() {
    MutexLock lock(mu);
    if (--alive == 0) ended.SignalAll();
  }

  // Constant once it serves.
  const ServerOptions options;
  ByteBudget budget;
  ConnectionEnvironment environment;
  LogGate balancer_log;
  LogGate refusal_log;
  std::deque<Shard> shards;
  uint16_t port = 0;
  uint16_t tunnel_port = 0;
  metrics::Gauge& open_connections =
      metrics::GetGauge("openefs_rpc_connections", "Connections of RPC clients");
  metrics::Counter& refused = metrics::GetCounter("openefs_rpc_connections_refused_total",
                                                  "Connections closed because there are too many");

  std::atomic<size_t> next_shard{0};
  std::atomic<size_t> connections{0};
  std::atomic<bool> stopped{false};

  Mutex listeners_mu;
  std::vector<ListenerPtr> listeners ABSL_GUARDED_BY(listeners_mu);
  size_t next_home ABSL_GUARDED_BY(listeners_mu) = 0;
  bool accepting ABSL_GUARDED_BY(listeners_mu) = false;

  // Loops and connections that still use this.
  Mutex mu;
  CondVar ended;
  size_t alive ABSL_GUARDED_BY(mu) = 0;
};

boost::system::error_code TcpServer::Impl::Open(Listener& listener) const {
  tcp::acceptor& acceptor = listener.acceptor;
  boost::system::error_code error;
  acceptor.open(listener.endpoint.protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) SetCongestionControl(acceptor, options.congestion_control);
  if (!error) LimitUnsentBytes(acceptor);
  if (!error && options.await_addresses && !listener.stays) {
    constexpr int kYes = 1;  // where that cannot be had, bind says why
    (void)::setsockopt(acceptor.native_handle(), IPPROTO_IP, IP_FREEBIND, &kYes, sizeof kYes);
  }
  if (!error) acceptor.bind(listener.endpoint, error);
  if (!error) acceptor.listen(kBacklog, error);
  return error;
}

// Whether there is a listener for this address, or one for all of them.
bool TcpServer::Impl::Covers(const boost::asio::ip::address& address, PortKind kind) const {
  return std::any_of(listeners.begin(), listeners.end(), [&](const ListenerPtr& listener) {
    const boost::asio::ip::address at = listener->endpoint.address();
    const bool has_all = at.is_unspecified() && (at.is_v6() || address.is_v4());
    return listener->kind == kind && (at == address || has_all);
  });
}

absl::Status TcpServer::Impl::ListenOn(const std::string& address, PortKind kind, bool stays) {
  uint16_t& at_port = kind == PortKind::kTunnel ? tunnel_port : port;
  boost::system::error_code error;
  const auto ip = boost::asio::ip::make_address(address, error);
  if (error) return absl::InvalidArgumentError("not an IP address: " + address);
  MutexLock lock(listeners_mu);
  if (stopped) return absl::CancelledError("the server has stopped");
  const auto listener = std::make_shared<Listener>(shards[next_home++ % shards.size()],
                                                   tcp::endpoint(ip, at_port), kind, stays);
  error = Open(*listener);
  // The kernel says so only of addresses that the host has, or that are awaited.
  if (error == boost::asio::error::address_in_use && Covers(ip, kind)) return absl::OkStatus();
  const bool elsewhere = error == boost::system::errc::address_not_available;
  if (elsewhere && !stays && !options.proxy_protocol_from.empty()) return absl::OkStatus();
  if (error) {
    return absl::Status(elsewhere ? absl::StatusCode::kNotFound : absl::StatusCode::kUnavailable,
                        "cannot listen on " + JoinHostPort(address, std::to_string(at_port)) +
                            ": " + error.message());
  }
  if (at_port == 0) at_port = listener->acceptor.local_endpoint().port();
  listeners.push_back(listener);
  if (accepting) StartAccepting(listener);
  return absl::OkStatus();
}

template <typename Loop>
void TcpServer::Impl::Spawn(boost::asio::io_context& context, Loop loop) {
  Began();
  boost::asio::co_spawn(context, std::move(loop),
                        [self = shared_from_this()](std::exception_ptr) { self->Ended(); });
}

void TcpServer::Impl::StartAccepting(const ListenerPtr& listener) {
  auto& context =
      static_cast<boost::asio::io_context&>(listener->acceptor.get_executor().context());
  Spawn(context, [self = shared_from_this(), listener] { return self->AcceptLoop(*listener); });
}

template <typename Which>
std::vector<std::future<void>> TcpServer::Impl::CloseListeners(Which which) {
  std::vector<ListenerPtr> closing;
  {
    MutexLock lock(listeners_mu);
    const auto rest =
        std::partition(listeners.begin(), listeners.end(),
                       [&](const ListenerPtr& listener) { return !which(*listener); });
    closing.assign(rest, listeners.end());
    listeners.erase(rest, listeners.end());
  }
  std::vector<std::future<void>> closed;
  for (const ListenerPtr& listener : closing) {
    Began();
    auto promise = std::make_shared<std::promise<void>>();
    closed.push_back(promise->get_future());
    boost::asio::post(listener->acceptor.get_executor(),
                      [self = shared_from_this(), listener, promise] {
                        boost::system::error_code ignored;  // it is closed one way or the other
                        listener->acceptor.close(ignored);
                        listener->pause.cancel();
                        promise->set_value();
                        self->Ended();
                      });
  }
  return closed;
}

awaitable<void> TcpServer::Impl::AcceptLoop(Listener& listener) {
  while (listener.acceptor.is_open()) {
    Shard& shard = shards[next_shard++ % shards.size()];
    auto [error, socket] = co_await listener.acceptor.async_accept(shard.context, kUseTuple);
    if (stopped) break;
    if (error == boost::asio::error::no_descriptors || error == boost::asio::error::no_memory ||
        error == boost::asio::error::no_buffer_space || error.value() == ENFILE) {
      Log(LogLevel::kWarning, "server.accept_paused", {{"error", error.message()}});
      listener.pause.expires_after(kAcceptPause);
      co_await listener.pause.async_wait(kUseTuple);
    } else if (!error && connections >= options.max_connections) {
      refused.Add();  // the socket closes itself
      if (const auto left_out = refusal_log.Pass()) {
        Log(LogLevel::kWarning, "server.connection_refused",
            {{"max_connections", options.max_connections}, {"left_out", *left_out}});
      }
    } else if (!error) {
      Adopt(shard, std::move(socket), listener.kind);
    }
  }
}

void TcpServer::Impl::Adopt(Shard& shard, tcp::socket socket, PortKind kind) {
  ++connections;
  open_connections.Add(1);
  Began();
  const uint64_t id = next_connection_id++;
  // Counted from here to the destructor, wherever that runs. The deleter lasts as long as the weak
  // pointer in the shard, so it must not go on holding this.
  auto self = shared_from_this();
  std::shared_ptr<Connection> connection(new Connection(std::move(socket), environment, id, kind),
                                         [held = self](Connection* gone) mutable {
                                           const auto impl = std::move(held);
                                           delete gone;
                                           --impl->connections;
                                           impl->open_connections.Add(-1);
                                           impl->Ended();
                                         });
  boost::asio::post(shard.context, [self, &shard, id, connection = std::move(connection)] {
    if (shard.stopping) return connection->Close();
    shard.connections.emplace(id, connection);
    connection->Start();
  });
}

awaitable<void> TcpServer::Impl::SweepLoop(Shard& shard) {
  while (!shard.stopping) {
    shard.sweep.expires_after(kSweepInterval);
    co_await shard.sweep.async_wait(kUseTuple);
    absl::erase_if(shard.connections, [](const auto& entry) { return entry.second.expired(); });
    std::vector<std::weak_ptr<Connection>> open;
    for (const auto& [id, connection] : shard.connections) open.push_back(connection);
    int64_t turn_ends_ms = environment.now_ms() + kSweepTurnMs;
    for (const std::weak_ptr<Connection>& each : open) {
      if (const auto connection = each.lock()) connection->CheckTimeouts();
      if (environment.now_ms() <= turn_ends_ms) continue;
      co_await boost::asio::post(shard.context, boost::asio::use_awaitable);
      turn_ends_ms = environment.now_ms() + kSweepTurnMs;
    }
  }
}

template <typename Work>
void TcpServer::Impl::RunOn(Shard& shard, Work work) {
  Began();
  boost::asio::post(shard.context, [self = shared_from_this(), &shard, work] {
    work(shard);
    self->Ended();
  });
}

bool TcpServer::Impl::WaitUntilGone(int64_t timeout_ms) {
  const int64_t deadline = environment.now_ms() + timeout_ms;
  MutexLock lock(mu);
  while (alive > 0) {
    const int64_t left = deadline - environment.now_ms();
    if (left <= 0) return false;
    ended.WaitForMs(mu, left);
  }
  return true;
}

TcpServer::TcpServer(ServerOptions options, IoPool* io, const Clock* clock)
    : impl_(std::make_shared<Impl>(std::move(options), io, clock)) {}

TcpServer::~TcpServer() {
  Stop(0);
  MutexLock lock(impl_->mu);
  while (impl_->alive > 0) impl_->ended.Wait(impl_->mu);
}

absl::Status TcpServer::Listen() {
  const ServerOptions& options = impl_->options;
  impl_->port = options.port;
  impl_->tunnel_port = options.tunnel_port.value_or(0);
  for (const std::string& address : options.addresses) {
    if (!options.tunnel_only) {
      OPENEFS_RETURN_IF_ERROR(impl_->ListenOn(address, PortKind::kOrdinary, true));
    }
    if (options.tunnel_port.has_value()) {
      OPENEFS_RETURN_IF_ERROR(impl_->ListenOn(address, PortKind::kTunnel, true));
    }
  }
  return absl::OkStatus();
}

absl::Status TcpServer::AddAddress(const std::string& address) {
  return impl_->ListenOn(address, PortKind::kOrdinary, false);
}

void TcpServer::RemoveAddress(const std::string& address) {
  boost::system::error_code error;
  const auto ip = boost::asio::ip::make_address(address, error);
  if (error) return;  // nobody can have listened there
  const auto closed = impl_->CloseListeners([&](const Impl::Listener& listener) {
    return !listener.stays && listener.endpoint.address() == ip;
  });
  for (const std::future<void>& each : closed) each.wait();
}

void TcpServer::EndConnections(const std::set<std::string>& addresses, bool at_once) {
  std::vector<std::future<void>> ended;
  for (auto& shard : impl_->shards) {
    auto promise = std::make_shared<std::promise<void>>();
    ended.push_back(promise->get_future());
    impl_->RunOn(shard, [addresses, at_once, promise](Impl::Shard& here) {
      for (const auto& [id, weak] : here.connections) {
        const auto connection = weak.lock();
        if (connection == nullptr || !addresses.contains(connection->local_address())) continue;
        at_once ? connection->Close() : connection->Drain();
      }
      promise->set_value();
    });
  }
  for (const std::future<void>& each : ended) each.wait();
}

void TcpServer::Serve(Program* program, tls::ServerContext* tls) {
  impl_->environment.program = program;
  if (tls != nullptr) SetTls(tls);
  for (auto& shard : impl_->shards) {
    impl_->Spawn(shard.context, [self = impl_, &shard] { return self->SweepLoop(shard); });
  }
  MutexLock lock(impl_->listeners_mu);
  impl_->accepting = true;
  for (const Impl::ListenerPtr& listener : impl_->listeners) impl_->StartAccepting(listener);
}

void TcpServer::SetTls(tls::ServerContext* tls) { impl_->environment.tls = tls; }

void TcpServer::SetUpgrades(TlsUpgrades* upgrades) { impl_->environment.upgrades = upgrades; }

void TcpServer::SetTunnelProgram(Program* program) { impl_->environment.tunnel_program = program; }

void TcpServer::Stop(int64_t grace_ms) {
  impl_->stopped = true;
  impl_->CloseListeners([](const Impl::Listener&) { return true; });
  const auto each = [this](auto work) {
    for (auto& shard : impl_->shards) impl_->RunOn(shard, work);
  };
  each([](Impl::Shard& shard) {
    shard.stopping = true;
    shard.sweep.cancel();
    for (auto& [id, weak] : shard.connections) {
      if (auto connection = weak.lock()) connection->Drain();
    }
  });
  if (impl_->WaitUntilGone(grace_ms)) return;
  each([](Impl::Shard& shard) {
    for (auto& [id, weak] : shard.connections) {
      if (auto connection = weak.lock()) connection->Close();
    }
  });
}

uint16_t TcpServer::port() const { return impl_->port; }

uint16_t TcpServer::tunnel_port() const { return impl_->tunnel_port; }

size_t TcpServer::connections() const { return impl_->connections; }

}  // namespace openefs::rpc
