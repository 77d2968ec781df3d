#include "common/metrics/ipv6_forwarder.h"

#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/thread_name.h"

namespace openefs::metrics {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

// Far more than probes and scrapers open. Further connections are closed at once.
constexpr int64_t kMaxForwardedConnections = 32;
// Each connection carries one request, and CivetWeb waits for that half as long.
constexpr std::chrono::seconds kLongestForwardedConnection(60);
constexpr std::chrono::milliseconds kAcceptPause(100);  // while there is no descriptor

auto Into(error_code& error) { return asio::redirect_error(asio::use_awaitable, error); }

struct ForwardedConnection {
  void Close() {
    error_code ignored;
    outer.close(ignored);
    inner.close(ignored);
    deadline.cancel();
  }

  tcp::socket outer;
  std::shared_ptr<const int> counted;
  tcp::socket inner{outer.get_executor()};
  asio::steady_timer deadline{outer.get_executor(), kLongestForwardedConnection};
};

// Until `from` ends or either socket fails.
asio::awaitable<void> CopyBytes(tcp::socket* from, tcp::socket* to) {
  std::array<char, 16 << 10> bytes{};
  for (error_code error; !error;) {
    const size_t count = co_await from->async_read_some(asio::buffer(bytes), Into(error));
    if (!error) co_await asio::async_write(*to, asio::buffer(bytes.data(), count), Into(error));
  }
  error_code ignored;
  to->shutdown(tcp::socket::shutdown_send, ignored);
}

asio::awaitable<void> ForwardRequest(std::shared_ptr<ForwardedConnection> connection) {
  co_await CopyBytes(&connection->outer, &connection->inner);
}

asio::awaitable<void> ForwardConnection(std::shared_ptr<ForwardedConnection> connection,
                                        uint16_t port) {
  connection->deadline.async_wait([connection](const error_code&) { connection->Close(); });
  error_code error;
  co_await connection->inner.async_connect({asio::ip::address_v4::loopback(), port}, Into(error));
  if (!error) {
    asio::co_spawn(connection->outer.get_executor(), ForwardRequest(connection), asio::detached);
    co_await CopyBytes(&connection->inner, &connection->outer);
  }
  connection->Close();
}

class RunningForwarder final : public Ipv6Forwarder {
 public:
  ~RunningForwarder() override {
    context_.stop();
    if (thread_.joinable()) thread_.join();
  }

  error_code Start(uint16_t port) {
    error_code error;
    acceptor_.open(tcp::v6(), error);
    if (!error) acceptor_.set_option(asio::ip::v6_only(true), error);
    if (!error) acceptor_.set_option(tcp::acceptor::reuse_address(true), error);
    if (!error) acceptor_.bind({tcp::v6(), port}, error);
    if (!error) acceptor_.listen(tcp::acceptor::max_listen_connections, error);
    if (error) return error;
    asio::co_spawn(context_, Accept(port), asio::detached);
    thread_ = std::thread([this] {
      NameThread("metrics-ipv6");
      context_.run();
    });
    return error;
  }

 private:
  asio::awaitable<void> Accept(uint16_t port) {
    const auto counted = std::make_shared<const int>();  // each connection has a copy
    while (true) {
      error_code error;
      tcp::socket socket = co_await acceptor_.async_accept(Into(error));
      if (error) {
        asio::steady_timer pause(context_, kAcceptPause);
        co_await pause.async_wait(Into(error));
      } else if (counted.use_count() <= kMaxForwardedConnections) {
        auto connection =
            std::make_shared<ForwardedConnection>(ForwardedConnection{std::move(socket), counted});
        asio::co_spawn(context_, ForwardConnection(std::move(connection), port), asio::detached);
      }
    }
  }

  asio::io_context context_{1};
  tcp::acceptor acceptor_{context_};
  std::thread thread_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Ipv6Forwarder>> StartIpv6Forwarder(uint16_t port) {
  auto forwarder = std::make_unique<RunningForwarder>();
  const error_code error = forwarder->Start(port);
  if (error == asio::error::address_family_not_supported) return nullptr;
  if (!error) return forwarder;
  return absl::UnavailableError(
      absl::StrCat("cannot serve metrics on [::]:", port, ": ", error.message()));
}

}  // namespace openefs::metrics
