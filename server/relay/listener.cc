#include "server/relay/listener.h"

#include <netinet/in.h>

#include <atomic>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <future>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/log_gate.h"
#include "server/relay/link.h"
#include "server/relay/socket_owner.h"

namespace openefs::relay {
namespace {

// After a failure to accept, such as for lack of descriptors.
constexpr int64_t kAcceptAgainMs = 100;

absl::Status CheckSource(const boost::asio::ip::tcp::endpoint& source,
                         const boost::asio::ip::tcp::endpoint& entrance, bool privileged_only) {
  // With route_localnet, which kube-proxy sets, packets of other hosts can reach 127.0.0.0/8.
  if (!source.address().is_v4() || !source.address().is_loopback())
    return absl::PermissionDeniedError("the address is not in 127.0.0.0/8");
  if (!privileged_only) return absl::OkStatus();
  if (source.port() >= IPPORT_RESERVED)
    return absl::PermissionDeniedError("the port is not privileged");
  // The port does not suffice: web servers and most containers have CAP_NET_BIND_SERVICE.
  return CheckSocketOwner(source, entrance);
}

bool MayEnter(const boost::asio::ip::tcp::endpoint& source,
              const boost::asio::ip::tcp::endpoint& entrance, bool privileged_only) {
  const absl::Status checked = CheckSource(source, entrance, privileged_only);
  if (checked.ok()) return true;
  static auto* gate = new LogGate(SystemClock::Get());
  if (gate->Pass()) {
    Log(LogLevel::kWarning, "relay.source_refused",
        {{"address", source.address().to_string()},
         {"port", source.port()},
         {"reason", std::string(checked.message())}});
  }
  return false;
}

}  // namespace

struct Listener::State {
  static boost::asio::awaitable<void> AcceptLoop(std::shared_ptr<State> self);

  boost::asio::ip::tcp::acceptor acceptor;  // on the pool's first thread, once it accepts
  const Target target;
  const bool privileged_sources_only;
  rpc::IoPool* const io;
  Router* const router;
  boost::asio::ip::tcp::endpoint entrance = {};
  const std::shared_ptr<std::atomic<int>> links = std::make_shared<std::atomic<int>>(0);
};

boost::asio::awaitable<void> Listener::State::AcceptLoop(std::shared_ptr<State> self) {
  static std::atomic<size_t> next_thread = 0;
  while (self->acceptor.is_open()) {
    boost::asio::ip::tcp::endpoint source;
    auto [error, accepted] =
        co_await self->acceptor.async_accept(boost::asio::as_tuple(boost::asio::use_awaitable));
    if (error && self->acceptor.is_open()) co_await SleepMs(kAcceptAgainMs);
    if (!error) source = accepted.remote_endpoint(error);
    if (error || !MayEnter(source, self->entrance, self->privileged_sources_only)) continue;
    // A pending accept must hold nothing of another context, which may be destroyed first.
    boost::asio::io_context& context = self->io->at(next_thread++ % self->io->size());
    boost::asio::ip::tcp::socket kernel(context);
    kernel.assign(source.protocol(), accepted.release(error), error);
    if (error) continue;
    ++*self->links;
    boost::asio::co_spawn(context, RunLink(std::move(kernel), self->target, self->router),
                          [links = self->links](const std::exception_ptr&) { --*links; });
  }
}

absl::StatusOr<std::unique_ptr<Listener>> Listener::Start(const Tunnel& tunnel,
                                                          bool privileged_sources_only,
                                                          rpc::IoPool* io, Router* router) {
  using boost::asio::ip::tcp;
  const std::shared_ptr<State> state(
      new State{tcp::acceptor(io->at(0)), tunnel.target, privileged_sources_only, io, router});
  tcp::acceptor& acceptor = state->acceptor;
  boost::system::error_code error;
  const tcp::endpoint endpoint(boost::asio::ip::make_address(tunnel.entrance.address, error),
                               tunnel.entrance.port);
  if (!error) acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(tcp::acceptor::max_listen_connections, error);
  if (!error) state->entrance = acceptor.local_endpoint(error);
  if (error) {
    return absl::InternalError(absl::StrCat("cannot listen on ", tunnel.entrance.address, ":",
                                            tunnel.entrance.port, ": ", error.message()));
  }
  boost::asio::co_spawn(io->at(0), State::AcceptLoop(state), boost::asio::detached);
  return std::unique_ptr<Listener>(new Listener(state));
}

Listener::~Listener() {
  const auto closed = std::make_shared<std::promise<void>>();
  const std::future<void> is_closed = closed->get_future();
  boost::asio::post(state_->io->at(0), [state = state_, closed] {
    boost::system::error_code ignored;  // it is closed one way or the other
    state->acceptor.close(ignored);
    closed->set_value();
  });
  is_closed.wait();
}

uint16_t Listener::port() const { return state_->entrance.port(); }

bool Listener::HasLinks() const { return *state_->links > 0; }

}  // namespace openefs::relay
