// What connections make the server hold: large records, large replies, and replies nobody reads.
#include <atomic>
#include <catch2/catch.hpp>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "common/metrics/metrics.h"
#include "server/rpc/server.h"
#include "tests/common/wait.h"
#include "tests/server/support/rpc_client.h"

namespace openefs::rpc {
namespace {

using openefs::testing::RpcClient;

constexpr size_t kLargeBytes = 1 << 20;
constexpr size_t kRoomBytes = 3 * kLargeBytes + (64 << 10);  // a tenant gets two large ones

// Answers with a MiB for which it has reserved, or with nothing. Each address is a tenant.
class ReservingProgram final : public Program {
 public:
  static constexpr uint32_t kNumber = 8;
  static constexpr uint32_t kNothing = 1;
  static constexpr uint32_t kLarge = 2;

  struct State final : ConnectionState {
    uint64_t Tenant() const override { return tenant; }
    uint64_t tenant = 0;
  };

  uint32_t number() const override { return kNumber; }
  uint32_t version() const override { return 1; }
  std::unique_ptr<ConnectionState> Accept(const std::string& address, const std::string&) override {
    auto state = std::make_unique<State>();
    state->tenant = address == "127.0.0.1" ? 1 : 2;
    return state;
  }
  boost::asio::awaitable<Results> Run(Call call) override {
    if (call.procedure == kNothing) co_return Results{};
    ++asked;
    if (!co_await call.reply_room->Reserve(2 * kLargeBytes)) co_return Results{};
    ++made;
    const Buffer body = Buffer::FromString(std::string(2 * kLargeBytes, 'x'));
    co_return Results{AcceptStatus::kSuccess, std::make_shared<const BufferList>(1, body)};
  }

  std::atomic<int> asked = 0;
  std::atomic<int> made = 0;
};

struct SteppedClock final : Clock {
  int64_t MonotonicNs() const override { return now_ms * 1'000'000; }
  int64_t WallNs() const override { return MonotonicNs(); }
  void AdvanceMs(int64_t ms) { now_ms += ms; }

  std::atomic<int64_t> now_ms = 1;
};

// Connections are cut off only when the test lets time pass.
struct TightServer {
  TightServer() {
    REQUIRE(server.Listen().ok());
    server.Serve(&program);
  }

  static bool Send(RpcClient& client, uint32_t procedure, size_t bytes = 0) {
    return client.SendRecord(
        client.Call(ReservingProgram::kNumber, 1, procedure, std::string(bytes, 'x')));
  }
  static bool IsAnswered(RpcClient& client, uint32_t procedure, size_t bytes = 0) {
    return Send(client, procedure, bytes) && client.ReceiveRecord().has_value();
  }
  int64_t Held() const { return gauge.Value() - held_before; }

  metrics::Gauge& gauge = metrics::GetGauge("openefs_rpc_held_bytes", "");
  const int64_t held_before = gauge.Value();
  SteppedClock clock;
  IoPool io{2};
  ReservingProgram program;
  TcpServer server{
      {.addresses = {"127.0.0.1", "127.0.9.1"}, .max_held_bytes = kRoomBytes}, &io, &clock};
};

TEST_CASE("clients that stop in large records hold a bounded share, until others need it") {
  TightServer test;
  const std::string mark("\x80\x10\0\0", 4);  // of a MiB
  std::deque<RpcClient> stopped;
  for (int i = 0; i < 6; ++i) {
    REQUIRE(stopped.emplace_back(test.server.port()).SendBytes(mark + std::string(30'000, 'x')));
  }
  openefs::Await([&] { return test.Held() >= static_cast<int64_t>(2 * kLargeBytes); });
  RpcClient same_tenant(test.server.port());
  RpcClient other_tenant(test.server.port(), "127.0.9.1");
  CHECK(TightServer::IsAnswered(same_tenant, ReservingProgram::kNothing));
  CHECK(TightServer::IsAnswered(other_tenant, ReservingProgram::kNothing, kLargeBytes));
  CHECK(test.Held() <= static_cast<int64_t>(kRoomBytes + kLargeBytes));

  REQUIRE(TightServer::Send(same_tenant, ReservingProgram::kNothing, 30'000));
  test.clock.AdvanceMs(3'000);
  openefs::Await([&] { return test.server.connections() == 6; });
  stopped.clear();
  CHECK(same_tenant.ReceiveRecord().has_value());
  openefs::Await([&] { return test.Held() == 0; });
}

TEST_CASE("large replies wait for room, and a client that takes none gives its room up") {
  TightServer test;
  RpcClient deaf(test.server.port());
  for (int i = 0; i < 20; ++i) REQUIRE(TightServer::Send(deaf, ReservingProgram::kLarge));
  openefs::Await([&] { return test.program.asked == 20; });
  RpcClient same_tenant(test.server.port());
  RpcClient other_tenant(test.server.port(), "127.0.9.1");
  CHECK(TightServer::IsAnswered(same_tenant, ReservingProgram::kNothing));
  CHECK(TightServer::IsAnswered(other_tenant, ReservingProgram::kLarge));
  CHECK(test.program.made == 2);

  REQUIRE(TightServer::Send(same_tenant, ReservingProgram::kLarge));
  openefs::Await([&] { return test.program.asked == 22; });
  test.clock.AdvanceMs(3'000);
  CHECK(same_tenant.ReceiveRecord().has_value());
  CHECK(deaf.PeerCloses());
  CHECK(test.program.made == 3);
  openefs::Await([&] { return test.Held() == 0; });
}

}  // namespace
}  // namespace openefs::rpc
