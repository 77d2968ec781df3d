#include "common/metrics/page_server.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <chrono>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/host_port.h"
#include "common/thread_name.h"

namespace openefs::metrics {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::ip::tcp;
using boost::system::error_code;

constexpr int kPageThreads = 2;  // a probe is answered during a long scrape
// Far more than probes and scrapers open. Further connections are closed at once.
constexpr int64_t kMaxPageConnections = 128;
// For the one request of a connection, and again for its response.
constexpr std::chrono::seconds kPageTimeout(30);
constexpr std::chrono::milliseconds kAcceptPause(100);  // while there is no descriptor

auto Into(error_code& error) { return asio::redirect_error(asio::use_awaitable, error); }

class BeastPageServer final : public MetricsServer {
 public:
  explicit BeastPageServer(PageSource source) : source_(std::move(source)) {}
  BeastPageServer(const BeastPageServer&) = delete;
  BeastPageServer& operator=(const BeastPageServer&) = delete;
  BeastPageServer(BeastPageServer&&) = delete;
  BeastPageServer& operator=(BeastPageServer&&) = delete;
  ~BeastPageServer() override {
    context_.stop();
    for (std::thread& thread : threads_) thread.join();
  }

  int port() const override { return port_; }

  // A name stands for its IPv4 address, if it has one.
  bool Listen(const std::string& host, const std::string& port) {
    error_code error;
    tcp::resolver resolver(context_);
    auto found = resolver.resolve(tcp::v4(), host, port, tcp::resolver::numeric_service, error);
    if (error)
      found = resolver.resolve(tcp::v6(), host, port, tcp::resolver::numeric_service, error);
    if (error) return false;
    const tcp::endpoint endpoint = *found.begin();
    acceptor_.open(endpoint.protocol(), error);
    if (error == asio::error::address_family_not_supported && host == "::")
      return Listen("0.0.0.0", port);
    if (!error && endpoint.address().is_v6()) acceptor_.set_option(asio::ip::v6_only(false), error);
    if (!error) acceptor_.set_option(tcp::acceptor::reuse_address(true), error);
    if (!error) acceptor_.bind(endpoint, error);
    if (!error) acceptor_.listen(tcp::acceptor::max_listen_connections, error);
    if (!error) port_ = acceptor_.local_endpoint(error).port();
    return !error;
  }

  void Start() {
    asio::co_spawn(context_, Accept(), asio::detached);
    for (int i = 0; i < kPageThreads; ++i) {
      threads_.emplace_back([this] {
        NameThread("metrics");
        context_.run();
      });
    }
  }

 private:
  asio::awaitable<void> Accept() {
    const auto counted = std::make_shared<const int>();  // each connection has a copy
    while (true) {
      error_code error;
      const asio::any_io_executor strand = asio::make_strand(context_);
      tcp::socket socket = co_await acceptor_.async_accept(strand, Into(error));
      if (error) {
        asio::steady_timer pause(context_, kAcceptPause);
        co_await pause.async_wait(Into(error));
      } else if (counted.use_count() <= kMaxPageConnections) {
        asio::co_spawn(strand, Answer(std::move(socket), counted), asio::detached);
      }
    }
  }

  asio::awaitable<void> Answer(tcp::socket socket, std::shared_ptr<const int> /*counted*/) {
    error_code error;
    boost::beast::tcp_stream stream(std::move(socket));
    boost::beast::flat_buffer buffer;
    http::request<http::string_body> request;
    stream.expires_after(kPageTimeout);
    co_await http::async_read(stream, buffer, request, Into(error));
    if (error) co_return;
    const std::string target(request.target());
    Page page = source_(target.substr(0, target.find('?')));
    http::response<http::string_body> response;
    response.result(page.status);
    response.set(http::field::content_type, "text/plain; charset=utf-8");
    response.keep_alive(false);
    response.content_length(page.text.size());
    if (request.method() != http::verb::head) response.body() = std::move(page.text);
    stream.expires_after(kPageTimeout);
    co_await http::async_write(stream, response, Into(error));
  }

  const PageSource source_;
  asio::io_context context_{kPageThreads};
  tcp::acceptor acceptor_{context_};
  int port_ = 0;
  std::vector<std::thread> threads_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<MetricsServer>> StartPageServer(const std::string& address,
                                                               PageSource source) {
  auto server = std::make_unique<BeastPageServer>(std::move(source));
  const bool is_port_alone = PortIn(address).empty();
  if (!(is_port_alone ? server->Listen("0.0.0.0", address)
                      : server->Listen(HostIn(address), PortIn(address)))) {
    return absl::UnavailableError(
        absl::StrCat("cannot serve metrics on ", address, ": not a free local address"));
  }
  server->Start();
  return server;
}

}  // namespace openefs::metrics
