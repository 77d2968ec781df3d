// A server whose peer has lost its power: nothing is acknowledged, and no connection is reset.
#include <linux/filter.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <atomic>
#include <catch2/catch.hpp>
#include <filesystem>
#include <string>
#include <thread>
#include <utility>

#include "common/calls/channel.h"
#include "tests/common/notification.h"
#include "tests/common/wait.h"

namespace openefs::calls {
namespace {

// -1: the server on `port` has no connection.
int AcceptedSocket(int port) {
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    const int socket = std::stoi(entry.path().filename());
    sockaddr_in address{};
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    if (::getsockname(socket, generic, &size) == 0 && address.sin_family == AF_INET &&
        ntohs(address.sin_port) == port && ::getpeername(socket, generic, &size) == 0) {
      return socket;
    }
  }
  return -1;
}

void DropIncomingPackets(int socket) {
  sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
  const sock_fprog program{.len = 1, .filter = &drop};
  REQUIRE(::setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0);
}

}  // namespace

TEST_CASE("calls: a server stops while a write to a dead peer is blocked") {
  Notification asked;
  ReplyCallback answer;
  const auto server = MakeServer();
  server->Register(Method::kGetFragment, [&](const Message&, ReplyCallback reply) {
    answer = std::move(reply);
    asked.Notify();
  });
  REQUIRE(server->Start("127.0.0.1:0").ok());
  const auto channel = MakeChannel("127.0.0.1:" + std::to_string(server->port()));
  channel->Call(Method::kGetFragment, {}, 60'000, [](const absl::StatusOr<Message>&) {});
  asked.Wait();

  const int socket = AcceptedSocket(server->port());
  const int buffer_bytes = 4096;
  REQUIRE(::setsockopt(socket, SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof buffer_bytes) == 0);
  DropIncomingPackets(socket);
  answer(Message{std::string(60'000, 'x'), {}});

  std::atomic<bool> stopped = false;
  std::thread stopper([&] {
    server->Stop();
    stopped = true;
  });
  CHECK(Eventually([&] { return stopped.load(); }));
  if (!stopped) ::shutdown(socket, SHUT_RDWR);
  stopper.join();
}

}  // namespace openefs::calls
