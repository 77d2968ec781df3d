// What a host that is no member can cost a server of roles.
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <catch2/catch.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <mutex>
#include "absl/base/config.h"
#include "common/calls/channel.h"
#include "common/calls/frame.h"
#include "common/calls/listener.h"
#include "common/calls/security.h"
#include "common/metrics/metrics.h"
#include "tests/common/calls/raw_stream.h"
#include "tests/common/notification.h"
#include "tests/common/temp_dir.h"
#include "tests/common/tls/test_credentials.h"
#include "tests/common/wait.h"

namespace openefs::calls {
namespace {

// A request of this size is not answered before the server goes.
constexpr size_t kHeldBytes = 7;

// Lets hosts enrol, and remembers the longest request.
class Enrolling {
 public:
  Enrolling() {
    const tls::Identity self{tls::kTestCluster, "az-a", Role::kMetadata, 1};
    const std::string own = directory_ / "own.pem";
    const std::string ca = directory_ / "ca.pem";
    REQUIRE(
        WriteFileDurably(own, tls::MakeRoleCredential(authority_, self, tls::InAnHour()).value())
            .ok());
    REQUIRE(WriteFileDurably(ca, authority_.certificate).ok());
    server_ = MakeServer(LoadSecurity({own, own, ca}).value());
    server_->Register(Method::kEnrol, [this](const Message& request, ReplyCallback reply) {
      longest_ = std::max(longest_.load(), request.header.size());
      if (request.header.size() == kHeldBytes) return Hold(std::move(reply));
      reply(Message{});
    });
    REQUIRE(server_->Start("127.0.0.1:0").ok());
  }

  std::shared_ptr<Channel> Connect(Method stream_of = Method::kEnrol,
                                   const std::string& token_id = "first") const {
    return MakeChannel("127.0.0.1:" + std::to_string(server_->port()), nullptr,
                       {NewHost(token_id), Role::kMetadata, 0, stream_of});
  }
  SecurityPtr NewHost(const std::string& token_id) const {
    return SecurityOfNewHost(tls::FingerprintOf(authority_.certificate).value(),
                             tls::TokenOf(authority_, token_id));
  }
  int port() const { return server_->port(); }
  size_t longest() const { return longest_; }

  void AwaitHeld(size_t count) const {
    Await([&] { return held_count_ >= count; }, kBusyPolling);
  }

 private:
  void Hold(ReplyCallback reply) {
    const std::lock_guard lock(mu_);
    held_.push_back(std::move(reply));
    ++held_count_;
  }

  const TempDir directory_;
  const tls::Credential authority_ = tls::MakeAuthority("openefs").value();
  std::atomic<size_t> longest_{0};
  std::atomic<size_t> held_count_{0};
  std::mutex mu_;
  std::unique_ptr<Server> server_;
  std::vector<ReplyCallback> held_;
};

absl::Status Enrol(Channel& channel, size_t bytes) {
  Notification replied;
  absl::Status result;
  channel.Call(Method::kEnrol, {std::string(bytes, 'x'), {}}, 60'000,
               [&](const absl::StatusOr<Message>& reply) {
                 result = reply.status();
                 replied.Notify();
               });
  replied.Wait();
  return result;
}

int ConnectFrom(uint32_t host, int port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(host);
  REQUIRE(::bind(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<uint16_t>(port));
  REQUIRE(::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  return socket;
}

// Passes on what two sockets say to each other, until one of them closes.
void Relay(int one, int other) {
  pollfd ends[] = {{.fd = one, .events = POLLIN, .revents = 0},
                   {.fd = other, .events = POLLIN, .revents = 0}};
  char bytes[16'384];
  while (::poll(ends, 2, -1) > 0) {
    const int from = ends[0].revents != 0 ? 0 : 1;
    const ssize_t count = ::read(ends[from].fd, bytes, sizeof bytes);
    if (count <= 0 ||
        ::send(ends[1 - from].fd, bytes, static_cast<size_t>(count), MSG_NOSIGNAL) != count)
      break;
  }
}

uint64_t Refused(const char* why) {
  return metrics::GetCounter("openefs_peer_refused_total", "", {{"why", why}}).Value();
}

// ctest ends a test in which that never comes true.
void AwaitRefused(const char* why, uint64_t count) {
  Await([&] { return Refused(why) >= count; });
}

}  // namespace

TEST_CASE("a host that holds many connections loses its own, and no role's") {
  constexpr int kMostUnproven = 100;
  const auto server = MakeServer();
  server->Register(Method::kEnrol, [](const Message&, ReplyCallback reply) { reply(Message{}); });
  REQUIRE(server->Start("127.0.0.1:0").ok());
  const auto role = MakeChannel("127.0.0.1:" + std::to_string(server->port()));
  REQUIRE(Enrol(*role, 10).ok());
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit few{.rlim_cur = 4 * kMostUnproven, .rlim_max = before.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
  const uint64_t cut = Refused("connections");
  std::vector<int> sockets = {ConnectFrom(INADDR_LOOPBACK + 1, server->port())};
  for (int i = 0; i < kMostUnproven + 4; ++i)
    sockets.push_back(ConnectFrom(INADDR_LOOPBACK, server->port()));
  AwaitRefused("connections", cut + 5);
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
  const auto is_closed = [](int socket) {
    pollfd event{.fd = socket, .events = POLLRDHUP, .revents = 0};
    return ::poll(&event, 1, 200) == 1;
  };
  CHECK_FALSE(is_closed(sockets[0]));  // the oldest, but another host's
  CHECK(is_closed(sockets[5]));        // it would be open if the role's had been cut before it
  CHECK_FALSE(is_closed(sockets[6]));
  for (const int socket : sockets) ::close(socket);
}

TEST_CASE("a stranger with many addresses does not keep a role from connecting") {
  const auto server = MakeServer();
  server->Register(Method::kEnrol, [](const Message&, ReplyCallback reply) { reply(Message{}); });
  REQUIRE(server->Start("127.0.0.1:0").ok());
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit few{.rlim_cur = 400, .rlim_max = before.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
  std::vector<int> sockets;
  for (uint32_t i = 0; i < 100; ++i)
    sockets.push_back(ConnectFrom(INADDR_LOOPBACK + 256 + i, server->port()));
  CHECK(Enrol(*MakeChannel("127.0.0.1:" + std::to_string(server->port())), 10).ok());
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
  for (const int socket : sockets) ::close(socket);
}

TEST_CASE("a stranger is counted that speaks in clear") {
  const Enrolling server;
  const uint64_t silent = Refused("no_call");
  CHECK(SendRaw("127.0.0.1:" + std::to_string(server.port()), "") ==
        absl::StatusCode::kUnavailable);
  AwaitRefused("no_call", silent + 1);
}

TEST_CASE("a host with a token is heard as far as it needs to enrol") {
  const Enrolling server;
  const auto channel = server.Connect();
  CHECK(Enrol(*channel, 200'000).ok());
  CHECK_FALSE(Enrol(*channel, kMaxFrameBytes / 2).ok());
  CHECK(server.longest() == 200'000);
}

TEST_CASE("one host with tokens leaves room for others") {
  Enrolling server;
  const auto channel = server.Connect();
  for (int i = 0; i < 3; ++i) {
    channel->Call(Method::kEnrol, {std::string(kHeldBytes, 'x'), {}}, 60'000, [](const auto&) {});
  }
  server.AwaitHeld(3);
  const uint64_t refused = Refused("connections");
  CHECK_THAT(Enrol(*channel, 10).ToString(), Catch::Contains("too many hosts"));
  CHECK(Refused("connections") == refused + 1);
  CHECK_FALSE(Enrol(*server.Connect(), 10).ok());
  CHECK_FALSE(Enrol(*server.Connect(Method::kEnrol, "second"), 10).ok());
}

// Refusals of its frames would pile up if it did not read them.
TEST_CASE("a host with a token gets no stream") {
  const Enrolling server;
  const auto channel = server.Connect(Method::kMetadataExecute);
  const absl::Status refused = Enrol(*channel, 10);
  CHECK(absl::IsPermissionDenied(refused));
  CHECK(WasNotSent(refused));
  CHECK_FALSE(channel->IsUp());
}

// Callers that gave up early kept a busy node busy with handshakes that never ended.
TEST_CASE("a server is reached that takes eleven seconds for every handshake") {
  std::vector<std::jthread> relays;  // they end when the server has closed its connections
  const Enrolling server;
  UnprovenConnections unproven;
  const auto slow = Listener::Open("127.0.0.1:0").value();
  slow->Start(&unproven, [&](int caller) {
    relays.emplace_back([caller, onward = ConnectFrom(INADDR_LOOPBACK, server.port())] {
      std::this_thread::sleep_for(std::chrono::seconds(11));
      Relay(caller, onward);
      ::close(caller);
      ::close(onward);
    });
  });
  const auto channel = MakeChannel("127.0.0.1:" + std::to_string(slow->port()), nullptr,
                                   {server.NewHost("first"), Role::kMetadata, 0, Method::kEnrol});
  // ctest ends it if it never comes.
  Await([&] { return Enrol(*channel, 10).ok(); }, {.max_pause_ms = 50});
}

// A MiB of it could be a GiB when it is read.
TEST_CASE("what is compressed is refused") {
  const auto server = MakeServer();
  REQUIRE(server->Start("127.0.0.1:0").ok());
  const std::string address = "127.0.0.1:" + std::to_string(server->port());
  const std::string zeros(100'000, '\0');
  CHECK(SendRaw(address, zeros) == absl::StatusCode::kInvalidArgument);
  CHECK(SendRaw(address, zeros, "/openefs.pb.Metadata/Execute", /*compressed=*/true) ==
        absl::StatusCode::kUnimplemented);
}

// A real client's, which answers whatever keeps a connection alive.
TEST_CASE("a connection on which nothing is asked is closed") {
  const auto server = MakeServer();
  REQUIRE(server->Start("127.0.0.1:0").ok());
  const auto channel = grpc::CreateChannel("127.0.0.1:" + std::to_string(server->port()),
                                           grpc::InsecureChannelCredentials());
  const auto never = std::chrono::system_clock::time_point::max();
  REQUIRE(channel->WaitForConnected(never));
  CHECK(channel->WaitForStateChange(GRPC_CHANNEL_READY, never));  // ctest ends it if it stays
}

// UBSan, which the preset has beside ASan, needs a pipe to check an object's type. Without one it
// calls sound objects invalid.
#ifndef ABSL_HAVE_ADDRESS_SANITIZER
TEST_CASE("a server is there again after the process had no file descriptor left") {
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const auto server = MakeServer();
  server->Register(Method::kEnrol, [](const Message&, ReplyCallback reply) { reply(Message{}); });
  REQUIRE(server->Start("127.0.0.1:0").ok());
  const std::string address = "127.0.0.1:" + std::to_string(server->port());
  // It stays open: closing it would free low descriptors at some later moment.
  const auto channel = MakeChannel(address);
  REQUIRE(Enrol(*channel, 10).ok());

  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(static_cast<uint16_t>(server->port()));
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  std::vector<int> strangers(30);
  for (int& stranger : strangers) stranger = ::socket(AF_INET, SOCK_STREAM, 0);
  const auto connect = [&](int stranger) {
    CHECK(::connect(stranger, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0);
  };
  // The two highest descriptors, so that no other thread has them.
  const int spare[] = {::dup(strangers.back()), ::dup(strangers.back())};
  rlimit few = before;
  few.rlim_cur = static_cast<rlim_t>(std::max(spare[0], spare[1]) + 1);
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
  connect(strangers.front());
  std::this_thread::sleep_for(std::chrono::milliseconds(200));  // the server finds that out
  for (const int descriptor : spare) ::close(descriptor);
  for (size_t i = 1; i < strangers.size(); ++i) connect(strangers[i]);
  char byte = 0;
  CHECK(::recv(strangers.back(), &byte, 1, 0) <= 0);  // it was closed
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
  CHECK(Enrol(*MakeChannel(address), 10).ok());
  for (const int stranger : strangers) ::close(stranger);
}
#endif

// RFC 9113 3.4, 4.1 and 6.9.
TEST_CASE("a new connection may carry a whole blob without waiting for its receiver") {
  constexpr uint8_t kWindowUpdate = 8;
  constexpr char kPrefaceAndSettings[] =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
      "\0\0\0\4\0\0\0\0\0";
  const std::unique_ptr<Server> server = MakeServer();
  REQUIRE(server->Start("127.0.0.1:0").ok());
  const int socket = ConnectFrom(INADDR_LOOPBACK, server->port());
  REQUIRE(::write(socket, kPrefaceAndSettings, sizeof kPrefaceAndSettings - 1) > 0);
  uint32_t window = 0;
  for (uint8_t head[9] = {}; window == 0 && ::recv(socket, head, 9, MSG_WAITALL) == 9;) {
    uint32_t payload[64] = {};
    if (head[2] > 0) REQUIRE(::recv(socket, payload, head[2], MSG_WAITALL) == head[2]);
    if (head[3] == kWindowUpdate) window = ntohl(payload[0]);
  }
  ::close(socket);
  CHECK(window >= 1 << 20);
}

}  // namespace openefs::calls
