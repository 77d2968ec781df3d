#include "server/dns/name_server.h"

#include <arpa/inet.h>

#include <array>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <set>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/interface_list.h"
#include "common/ip_range.h"
#include "common/log.h"
#include "common/thread_name.h"

namespace openefs::dns {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using asio::ip::udp;
using boost::system::error_code;

// A name has 255 bytes at most; the rest is room for EDNS options.
constexpr size_t kMaxQueryBytes = 1'232;
// Resolvers use TCP rarely and briefly. Further connections are closed at once.
constexpr size_t kMaxDnsConnections = 256;
// For receiving one query and sending its response (RFC 7766 6.2.3).
constexpr auto kQueryTimeout = std::chrono::seconds(10);
// After a socket error, such as a lack of file descriptors.
constexpr auto kSocketErrorPause = std::chrono::milliseconds(100);

auto ErrorInto(error_code& error) { return asio::redirect_error(asio::use_awaitable, error); }

// A wildcard socket would clash with a local resolver, and could reply from the wrong address.
std::set<std::string> ExpandWildcards(const std::vector<std::string>& listen) {
  std::set<std::string> addresses(listen.begin(), listen.end());
  const bool has_ipv6_wildcard = addresses.erase("::") > 0;
  if (addresses.erase("0.0.0.0") == 0 && !has_ipv6_wildcard) return addresses;
  const std::optional<std::vector<InterfaceAddress>> own = ListInterfaceAddresses();
  if (!own) return {listen.begin(), listen.end()};
  for (const InterfaceAddress& each : *own) {
    const bool is_meant = has_ipv6_wildcard || FamilyOf(each.address) == IpFamily::kIpv4;
    if (is_meant && !asio::ip::make_address(each.address).is_loopback())
      addresses.insert(each.address);
  }
  return addresses;
}

class AsioNameServer final : public NameServer {
 public:
  explicit AsioNameServer(Resolver resolve) : resolve_(std::move(resolve)) {}

  ~AsioNameServer() override {
    io_.stop();
    if (thread_.joinable()) thread_.join();
  }

  // UDP does without SO_REUSEADDR, which would take queries away from another server.
  error_code Listen(const std::string& text, uint16_t port) {
    try {
      const asio::ip::address address = asio::ip::make_address(text);
      udp::socket socket(io_, udp::endpoint(address, port));
      tcp::acceptor acceptor(io_, tcp::endpoint(address, port));
      socket.non_blocking(true);
      asio::co_spawn(io_, ServeDatagrams(std::move(socket)), asio::detached);
      asio::co_spawn(io_, AcceptConnections(std::move(acceptor)), asio::detached);
      return {};
    } catch (const boost::system::system_error& failure) {
      return failure.code();
    }
  }

  void Start() {
    thread_ = std::thread([this] {
      NameThread("dns");
      io_.run();
    });
  }

 private:
  asio::awaitable<void> Pause() {
    error_code ignored;
    asio::steady_timer timer(io_, kSocketErrorPause);
    co_await timer.async_wait(ErrorInto(ignored));
  }

  asio::awaitable<void> ServeDatagrams(udp::socket socket) {
    std::array<char, kMaxQueryBytes> query;
    while (true) {
      error_code error;
      udp::endpoint peer;
      const size_t size =
          co_await socket.async_receive_from(asio::buffer(query), peer, ErrorInto(error));
      if (error) {
        co_await Pause();
        continue;
      }
      const std::string response =
          Respond({query.data(), size}, peer.address().to_string(), resolve_);
      // The client repeats a query whose response could not be sent.
      if (!response.empty()) socket.send_to(asio::buffer(response), peer, 0, error);
    }
  }

  asio::awaitable<void> AcceptConnections(tcp::acceptor acceptor) {
    while (true) {
      error_code error;
      tcp::endpoint peer;
      const auto socket = std::make_shared<tcp::socket>(io_);
      co_await acceptor.async_accept(*socket, peer, ErrorInto(error));
      if (error) {
        co_await Pause();
      } else if (connections_ < kMaxDnsConnections) {
        ++connections_;
        asio::co_spawn(io_, ServeConnection(socket, peer.address().to_string()), asio::detached);
      }
    }
  }

  asio::awaitable<void> ServeConnection(std::shared_ptr<tcp::socket> socket, std::string peer) {
    asio::steady_timer deadline(io_);
    do {
      deadline.expires_after(kQueryTimeout);
      deadline.async_wait([socket](error_code error) {
        if (!error) socket->close(error);
      });
    } while (co_await ServeQuery(*socket, peer));
    --connections_;
  }

  // Each message follows its length (RFC 1035 4.2.2). False: the connection ends.
  asio::awaitable<bool> ServeQuery(tcp::socket& socket, const std::string& peer) {
    error_code error;
    uint16_t length = 0;
    co_await asio::async_read(socket, asio::buffer(&length, sizeof length), ErrorInto(error));
    if (error || ntohs(length) > kMaxQueryBytes) co_return false;
    std::string query(ntohs(length), '\0');
    co_await asio::async_read(socket, asio::buffer(query), ErrorInto(error));
    if (error) co_return false;
    std::string response = Respond(query, peer, resolve_);
    if (response.empty()) co_return false;
    length = htons(static_cast<uint16_t>(response.size()));
    response.insert(0, reinterpret_cast<const char*>(&length), sizeof length);
    co_await asio::async_write(socket, asio::buffer(response), ErrorInto(error));
    co_return !error;
  }

  const Resolver resolve_;
  size_t connections_ = 0;  // the server's thread only
  asio::io_context io_;
  std::thread thread_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<NameServer>> StartNameServer(const Options& options,
                                                            Resolver resolve) {
  auto server = std::make_unique<AsioNameServer>(std::move(resolve));
  for (const std::string& address : ExpandWildcards(options.listen)) {
    const error_code error = server->Listen(address, options.port);
    if (!error) {
      Log(LogLevel::kInfo, "server.dns", {{"address", address}, {"port", options.port}});
      continue;
    }
    const std::string why = absl::StrCat("cannot serve DNS on ", address, " port ", options.port,
                                         ": ", error.message());
    if (options.required) return absl::FailedPreconditionError(why);
    Log(LogLevel::kWarning, "server.dns_unavailable", {{"why", why}});
  }
  server->Start();
  return server;
}

}  // namespace openefs::dns
