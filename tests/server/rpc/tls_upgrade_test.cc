// Connections that upgrade to TLS (RFC 9289), against OpenSSL's own client.
#include <openssl/ssl.h>

#include <atomic>
#include <catch2/catch.hpp>
#include <csignal>
#include <memory>
#include <string>

#include "common/mutex.h"
#include "common/tls/server_context.h"
#include "server/rpc/server.h"
#include "tests/common/wait.h"
#include "tests/server/support/proxy_header.h"
#include "tests/server/support/rpc_client.h"
#include "tests/server/support/tls_context.h"

namespace openefs::rpc {
namespace {

using openefs::testing::MakeTlsContext;
using openefs::testing::RpcClient;
using openefs::testing::TlsContextPtr;

constexpr uint32_t kProgram = 7;
constexpr char kBadCredential[] = "denied 1";
constexpr char kTooWeak[] = "denied 5";

// Answers how the connection has come.
class Witness final : public Program {
 public:
  struct State final : ConnectionState {
    std::string transport;
  };

  uint32_t number() const override { return kProgram; }
  uint32_t version() const override { return 1; }
  std::unique_ptr<ConnectionState> Accept(const std::string&, const std::string&) override {
    return std::make_unique<State>();
  }
  boost::asio::awaitable<bool> Identify(ConnectionState* connection,
                                        std::optional<std::string> certificate) override {
    const char* const secure = connection->upgraded ? "upgraded" : "tunnel";
    static_cast<State*>(connection)->transport += certificate.has_value() ? secure : "clear";
    co_return true;
  }
  boost::asio::awaitable<Results> Run(Call call) override {
    ++requests;
    const Buffer text = Buffer::FromString(static_cast<State*>(call.connection)->transport);
    co_return Results{AcceptStatus::kSuccess, std::make_shared<const BufferList>(BufferList{text})};
  }

  std::atomic<int> requests = 0;
};

// Certifies the address that it is asked for.
class Certifier final : public TlsUpgrades {
 public:
  boost::asio::awaitable<Context> ContextFor(std::string address) override {
    if (const absl::StatusCode code = failure; code != absl::StatusCode::kOk) {
      co_return absl::Status(code, "made to order");
    }
    co_return Make(address);
  }
  std::shared_ptr<tls::ServerContext> Make(const std::string& address) const {
    return *tls::ServerContext::Make(*tls::IssueServerCertificate(authority, {address}));
  }

  const tls::Credential authority = *tls::MakeAuthority("test");
  std::atomic<absl::StatusCode> failure = absl::StatusCode::kOk;
};

struct UpgradingServer {
  explicit UpgradingServer(ServerOptions options = {}) {
    ::signal(SIGPIPE, SIG_IGN);  // as tls::ServerContext asks for
    options.addresses = {"127.0.0.1"};
    server = std::make_unique<TcpServer>(options, &io, SystemClock::Get());
    REQUIRE(server->Listen().ok());
    server->SetUpgrades(&certifier);
    server->Serve(&program, for_tunnels.get());
  }

  uint16_t port() const { return server->port(); }
  bool Handshake(RpcClient& client, const std::string& host = "127.0.0.1") const {
    return client.StartTls(client_context.get(), host);
  }
  bool Upgrade(RpcClient& client) const {
    return client.Probe(kProgram, 1) == "STARTTLS" && Handshake(client);
  }
  void Offer(std::string_view protocols) const {
    SSL_CTX_set_alpn_protos(client_context.get(),
                            reinterpret_cast<const unsigned char*>(protocols.data()),
                            static_cast<unsigned int>(protocols.size()));
  }

  IoPool io{2};
  Witness program;
  Certifier certifier;
  const std::shared_ptr<tls::ServerContext> for_tunnels = certifier.Make("127.0.0.1");
  const TlsContextPtr client_context = MakeTlsContext(certifier.authority.certificate);
  std::unique_ptr<TcpServer> server;
};

std::string TransportOf(RpcClient& client, uint32_t procedure = 1) {
  if (!client.SendRecord(client.Call(kProgram, 1, procedure, ""))) return "closed";
  const auto record = client.ReceiveRecord();
  return record.has_value() ? record->substr(kReplyHeaderBytes) : "closed";
}

std::string ProtocolOf(const RpcClient& client) {
  const unsigned char* name = nullptr;
  unsigned int bytes = 0;
  SSL_get0_alpn_selected(client.tls(), &name, &bytes);
  return {name, name + bytes};
}

TEST_CASE("a probe starts TLS 1.3, with nothing that the kernel's TLS cannot read", "[xprtsec]") {
  UpgradingServer test;
  RpcClient client(test.port());
  const bool pings_first = GENERATE(false, true);
  if (pings_first) REQUIRE(TransportOf(client, 0).empty());
  REQUIRE(test.Upgrade(client));
  CHECK(SSL_version(client.tls()) == TLS1_3_VERSION);
  int later_handshake_messages = 0;  // tickets and key updates
  SSL_set_msg_callback_arg(client.tls(), &later_handshake_messages);
  SSL_set_msg_callback(client.tls(),
                       [](int, int, int type, const void*, size_t, SSL*, void* count) {
                         if (type == SSL3_RT_HANDSHAKE) ++*static_cast<int*>(count);
                       });
  CHECK(TransportOf(client) == "upgraded");
  CHECK(later_handshake_messages == 0);

  const TlsContextPtr old = MakeTlsContext(test.certifier.authority.certificate, TLS1_2_VERSION);
  RpcClient old_client(test.port());
  REQUIRE(old_client.Probe(kProgram, 1) == "STARTTLS");
  CHECK_FALSE(old_client.StartTls(old.get()));
}

TEST_CASE("ALPN selects sunrpc after a probe, and nothing for a tunnel", "[xprtsec]") {
  UpgradingServer test;
  test.Offer("\2h2\6sunrpc");
  RpcClient client(test.port());
  REQUIRE(test.Upgrade(client));
  CHECK(ProtocolOf(client) == "sunrpc");

  test.Offer("\2h2\7sunrpc2");
  RpcClient stranger(test.port());
  CHECK_FALSE(test.Upgrade(stranger));
  RpcClient tunnel(test.port());
  REQUIRE(test.Handshake(tunnel));
  CHECK(ProtocolOf(tunnel).empty());
  CHECK(TransportOf(tunnel) == "tunnel");
}

TEST_CASE("a probe inside TLS or after a request is refused and changes nothing", "[xprtsec]") {
  UpgradingServer test;
  RpcClient upgraded(test.port());
  REQUIRE(test.Upgrade(upgraded));
  CHECK(upgraded.Probe(kProgram, 1) == kBadCredential);
  CHECK(TransportOf(upgraded) == "upgraded");

  RpcClient tunnel(test.port());
  REQUIRE(test.Handshake(tunnel));
  CHECK(tunnel.Probe(kProgram, 1) == kBadCredential);
  CHECK(TransportOf(tunnel) == "tunnel");

  RpcClient clear(test.port());
  CHECK(clear.Probe(kProgram, 2) == "other");  // PROG_MISMATCH
  CHECK(TransportOf(clear) == "clear");
  CHECK(clear.Probe(kProgram, 1) == kBadCredential);
  CHECK(TransportOf(clear) == "clear");
}

TEST_CASE("clear text behind a probe is never run", "[xprtsec]") {
  UpgradingServer test;
  RpcClient client(test.port());
  const std::string call = client.Call(kProgram, 1, 1, "");
  const std::string record = std::string{'\x80', 0, 0, static_cast<char>(call.size())} + call;
  SECTION("a whole request, or a part, in the probe's packet") {
    const size_t bytes = GENERATE_COPY(size_t{1}, size_t{6}, record.size());
    REQUIRE(client.SendBytes(client.ProbeBytes(kProgram, 1) + record.substr(0, bytes)));
  }
  SECTION("a request in place of the handshake") {
    REQUIRE(client.Probe(kProgram, 1) == "STARTTLS");
    REQUIRE(client.SendBytes(record));
  }
  CHECK_FALSE(client.ReceiveRecord().has_value());
  CHECK(client.PeerCloses());
  CHECK(test.program.requests == 0);
}

TEST_CASE("a probe that cannot be served now gets no answer, so that Linux retries", "[xprtsec]") {
  ServerOptions options;
  options.limits.max_upgrades = 1;
  UpgradingServer test(options);
  test.certifier.failure = absl::StatusCode::kUnavailable;
  CHECK(RpcClient(test.port()).Probe(kProgram, 1) == "closed");
  test.certifier.failure = absl::StatusCode::kFailedPrecondition;
  RpcClient refused(test.port());
  CHECK(refused.Probe(kProgram, 1) == kTooWeak);
  CHECK(TransportOf(refused) == "clear");

  test.certifier.failure = absl::StatusCode::kOk;
  RpcClient slow(test.port());
  REQUIRE(slow.Probe(kProgram, 1) == "STARTTLS");
  CHECK(RpcClient(test.port()).Probe(kProgram, 1) == "closed");
  REQUIRE(test.Handshake(slow));
  CHECK(TransportOf(slow) == "upgraded");
  CHECK(RpcClient(test.port()).Probe(kProgram, 1) == "STARTTLS");
}

TEST_CASE("a client that probes and falls silent is dropped", "[xprtsec]") {
  ServerOptions options;
  options.limits.upgrade_timeout_ms = 50;
  options.limits.handshake_timeout_ms = 600'000;
  UpgradingServer test(options);
  RpcClient client(test.port());
  REQUIRE(client.Probe(kProgram, 1) == "STARTTLS");
  CHECK(client.PeerCloses());
}

TEST_CASE("a server that sends its clients away lets a handshake finish first", "[xprtsec]") {
  UpgradingServer test;
  RpcClient client(test.port());
  REQUIRE(client.Probe(kProgram, 1) == "STARTTLS");
  test.server->EndConnections({"127.0.0.1"}, /*at_once=*/false);
  CHECK(test.Handshake(client));
  CHECK(TransportOf(client) == "closed");
  CHECK(test.program.requests == 0);
}

TEST_CASE("behind a balancer, the certificate is for the address the client used", "[xprtsec]") {
  ServerOptions options;
  options.proxy_protocol_from = {*IpRange::Parse("127.0.0.0/8")};
  UpgradingServer test(options);
  RpcClient client(test.port());
  REQUIRE(client.SendBytes(openefs::testing::ProxiedFrom("192.0.2.7", "10.0.1.131")));
  REQUIRE(client.Probe(kProgram, 1) == "STARTTLS");
  REQUIRE(test.Handshake(client, "10.0.1.131"));
  CHECK(TransportOf(client) == "upgraded");

  RpcClient balancer(test.port());
  REQUIRE(balancer.SendBytes(openefs::testing::ProxyHeader(0x20, 0, "")));
  CHECK(balancer.Probe(kProgram, 1) == kBadCredential);
}

}  // namespace
}  // namespace openefs::rpc
