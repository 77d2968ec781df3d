// Connections that come through a balancer, which says for whom they are.
#include <catch2/catch.hpp>
#include <csignal>
#include <memory>
#include <string>

#include "common/tls/authority.h"
#include "common/tls/server_context.h"
#include "server/rpc/server.h"
#include "tests/common/captured_log.h"
#include "tests/server/support/proxy_header.h"
#include "tests/server/support/rpc_client.h"
#include "tests/server/support/tls_context.h"

namespace openefs::rpc {
namespace {

using openefs::testing::ProxiedFrom;
using openefs::testing::ProxyHeader;
using openefs::testing::RpcClient;

constexpr uint32_t kProgram = 7;
constexpr char kUnwanted[] = "192.0.2.66";

// Answers with "CLIENT>ADDRESS" as it was told.
class Mirror final : public Program {
 public:
  struct Route final : ConnectionState {
    std::string text;
  };

  uint32_t number() const override { return kProgram; }
  uint32_t version() const override { return 1; }
  std::unique_ptr<ConnectionState> Accept(const std::string& address,
                                          const std::string& peer) override {
    if (peer == kUnwanted) return nullptr;
    auto route = std::make_unique<Route>();
    route->text = peer + ">" + address;
    return route;
  }
  boost::asio::awaitable<Results> Run(Call call) override {
    const Buffer text = Buffer::FromString(static_cast<Route*>(call.connection)->text);
    co_return Results{AcceptStatus::kSuccess, std::make_shared<const BufferList>(BufferList{text})};
  }
};

struct TestServer {
  explicit TestServer(const std::string& balancers, ConnectionLimits limits = {},
                      tls::ServerContext* tls = nullptr) {
    ServerOptions options;
    options.addresses = {"127.0.0.1"};
    options.limits = limits;
    options.proxy_protocol_from = {*IpRange::Parse(balancers)};
    server = std::make_unique<TcpServer>(options, &io, SystemClock::Get());
    REQUIRE(server->Listen().ok());
    server->Serve(&program, tls);
  }

  IoPool io{2};
  Mirror program;
  std::unique_ptr<TcpServer> server;
};

std::string Reply(RpcClient& client) {
  const auto record = client.ReceiveRecord();
  return record.has_value() ? record->substr(kReplyHeaderBytes) : "closed";
}

std::string RouteOf(RpcClient& client) {
  return client.SendRecord(client.Call(kProgram, 1, 1, "")) ? Reply(client) : "closed";
}

TEST_CASE("a connection has the addresses that its balancer says") {
  TestServer test("127.0.0.0/8");
  RpcClient client(test.server->port());
  const std::string header = ProxiedFrom("192.0.2.7", "10.0.1.131", "\4\0\0");
  SECTION("header and call together") {
    client.Hold(true);
    REQUIRE(client.SendBytes(header));
    REQUIRE(client.SendRecord(client.Call(kProgram, 1, 1, "")));
    client.Hold(false);
    CHECK(Reply(client) == "192.0.2.7>10.0.1.131");
  }
  SECTION("byte by byte") {
    for (const char byte : header) REQUIRE(client.SendBytes({&byte, 1}));
    CHECK(RouteOf(client) == "192.0.2.7>10.0.1.131");
  }
  CHECK(RouteOf(client) == "192.0.2.7>10.0.1.131");
}

TEST_CASE("IPv4 in IPv6's form is IPv4") {
  TestServer test("127.0.0.1");
  RpcClient client(test.server->port());
  using openefs::testing::AddressBytes;
  REQUIRE(client.SendBytes(ProxyHeader(0x21, 0x21,
                                       AddressBytes(AF_INET6, "::ffff:192.0.2.7") +
                                           AddressBytes(AF_INET6, "fd00::1") + "\1\2\3\4")));
  CHECK(RouteOf(client) == "192.0.2.7>fd00::1");
}

TEST_CASE("a balancer that comes for itself hears that somebody answers, and nothing else") {
  TestServer test("127.0.0.1");
  RpcClient client(test.server->port());
  REQUIRE(client.SendBytes(ProxyHeader(0x20, 0, "")));
  REQUIRE(client.SendRecord(client.Call(kProgram, 1, 0, "")));
  CHECK(client.ReceiveRecord().has_value());
  // It may be a client's whose addresses the balancer could not tell.
  CHECK(RouteOf(client) == "closed");
}

TEST_CASE("whom the program does not want is known by its own address") {
  TestServer test("127.0.0.1");
  RpcClient client(test.server->port());
  client.SendBytes(ProxiedFrom(kUnwanted, "10.0.1.131"));
  CHECK(client.PeerCloses());
}

TEST_CASE("a balancer that does not say for whom it comes is refused, and the log says so") {
  TestServer test("127.0.0.1");
  CapturedLog log;
  const auto refuses = [&](const std::string& bytes) {
    RpcClient client(test.server->port());
    client.SendBytes(bytes);
    client.CloseSending();
    return client.PeerCloses();
  };
  CHECK(refuses(""));  // somebody looks whether the port is open
  CHECK_FALSE(log.Has("server.balancer_refused"));
  CHECK(refuses(std::string(44, '\1')));
  CHECK(log.Has("it begins without a PROXY header"));
  CHECK(refuses(ProxyHeader(0x21, 0x31, std::string(216, 'u'))));
  CHECK(log.Has("names no client"));
  const std::string whole = ProxiedFrom("192.0.2.7", "10.0.1.131");
  CHECK(refuses(whole.substr(0, 5)));
  CHECK(log.Has("it ends within its first bytes"));
  CHECK(refuses(whole.substr(0, whole.size() - 1)));
  CHECK(log.Has("it ends within its PROXY header"));
}

TEST_CASE("nobody else is believed") {
  TestServer test("192.0.2.0/24");
  RpcClient liar(test.server->port());
  liar.SendBytes(ProxiedFrom("192.0.2.7", "10.0.1.131"));
  CHECK(liar.PeerCloses());
  RpcClient client(test.server->port());
  CHECK(RouteOf(client) == "127.0.0.1>127.0.0.1");
}

TEST_CASE("a balancer has no more time than others") {
  ConnectionLimits limits;
  limits.handshake_timeout_ms = 50;
  TestServer test("127.0.0.1", limits);
  RpcClient silent(test.server->port());
  RpcClient half(test.server->port());
  half.SendBytes(ProxiedFrom("192.0.2.7", "10.0.1.131").substr(0, 20));
  CHECK(silent.PeerCloses());
  CHECK(half.PeerCloses());
}

TEST_CASE("a client behind a balancer may begin with TLS") {
  ::signal(SIGPIPE, SIG_IGN);  // as tls::ServerContext asks for
  const auto authority = tls::MakeAuthority("test");
  const auto credential = tls::IssueServerCertificate(*authority, {"*.example.com"});
  const auto context = tls::ServerContext::Make(*credential);
  REQUIRE(context.ok());
  TestServer test("127.0.0.1", {}, context->get());
  RpcClient client(test.server->port());
  REQUIRE(client.SendBytes(ProxiedFrom("192.0.2.7", "10.0.1.131")));
  const auto trusted = openefs::testing::MakeTlsContext(authority->certificate);
  REQUIRE(client.StartTls(trusted.get(), "efs.example.com"));
  CHECK(RouteOf(client) == "192.0.2.7>10.0.1.131");
}

TEST_CASE("a server behind a balancer serves addresses that only the balancer has") {
  TestServer test("127.0.0.1");
  CHECK(test.server->AddAddress("192.0.2.1").ok());
  test.server->RemoveAddress("192.0.2.1");
  CHECK(test.server->AddAddress("127.0.9.1").ok());
  RpcClient client(test.server->port(), "127.0.9.1");
  REQUIRE(client.SendBytes(ProxiedFrom("192.0.2.7", "127.0.9.1")));
  CHECK(RouteOf(client) == "192.0.2.7>127.0.9.1");
}

}  // namespace
}  // namespace openefs::rpc
