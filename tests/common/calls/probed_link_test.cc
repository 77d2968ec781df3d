// When a link counts as usable. tests/cli/partition_test.py drops real packets.
#include "common/calls/probed_link.h"

#include <catch2/catch.hpp>
#include <vector>

#include "common/calls/tcp_check.h"
#include "tests/common/wait.h"

namespace openefs::calls {
namespace {

// A path to a peer with injected faults. Time passes in rounds of half a second.
struct FaultyPath {
  struct End final : Channel {
    explicit End(FaultyPath* of) : path(of) {}
    void Call(Method method, Message request, int64_t, ReplyCallback done) override {
      CHECK(method == Method::kLinkProbe);
      CHECK(TotalBytes(request.payload) == kLinkProbeBytes);
      CHECK(this != &path->link.channel());
      ++path->probes;
      path->waiting.push_back(std::move(done));
    }
    void Send(Method, Message) override {}
    bool IsUp() const override { return path->connects; }
    uint64_t LostConnections() const override { return path->lost_connections; }
    FaultyPath* path;
  };

  void Run(int64_t ms) {
    for (; ms > 0; ms -= 500) {
      link.Tend();
      for (ReplyCallback& done : std::exchange(waiting, {})) done(outcome);
      clock.AdvanceMs(500);
    }
  }

  ManualClock clock;
  bool connects = true;
  uint64_t lost_connections = 0;
  absl::StatusOr<Message> outcome = Message();
  int probes = 0;
  std::vector<ReplyCallback> waiting;
  ProbedLink link{[this] { return std::make_shared<End>(this); }, &clock};
};

TEST_CASE("a link that loses no connection is not probed") {
  FaultyPath path;
  path.Run(60'000);
  CHECK(path.link.IsUsable());
  CHECK_FALSE(path.link.IsFresh());
  CHECK(path.probes == 0);
  path.link.Refresh();
  path.Run(500);
  CHECK(path.link.IsFresh());
  path.Run(60'000);
  CHECK(path.probes == 1);
}

TEST_CASE("a link to a peer that restarts is usable after one probe") {
  FaultyPath path;
  path.connects = false;
  path.Run(kLinkFaultAfterMs - 500);
  CHECK_FALSE(path.link.Fault().has_value());
  path.Run(500);
  CHECK(path.link.Fault() == LinkFault::kNoConnection);
  path.connects = true;
  CHECK_FALSE(path.link.IsUsable());
  path.Run(500);
  CHECK(path.link.IsUsable());
  CHECK_FALSE(path.link.Fault().has_value());
  CHECK(path.probes == 1);
}

TEST_CASE("a link that drops large packets stays unusable until probes pass for a while") {
  FaultyPath path;
  ++path.lost_connections;  // and connected again at once
  CHECK_FALSE(path.link.IsUsable());
  for (int relapse = 0; relapse < 3; ++relapse) {
    path.outcome = absl::UnavailableError("connection lost");
    path.Run(500);
    path.outcome = Message();
    path.Run(kLinkHoldDownMs - 500);
    CHECK_FALSE(path.link.IsUsable());
    CHECK(path.link.Fault() == LinkFault::kDropsLargePackets);
  }
  path.Run(1'000);
  CHECK(path.link.IsUsable());
  CHECK_FALSE(path.link.Fault().has_value());
}

TEST_CASE("every server answers link probes, and a channel counts its lost connections") {
  std::unique_ptr<Server> server = MakeServer();
  REQUIRE(server->Start("127.0.0.1:0").ok());
  const std::string address = "127.0.0.1:" + std::to_string(server->port());
  ProbedLink link([&address] { return MakeChannel(address); }, SystemClock::Get());
  Await([&link] {
    link.Tend();
    link.Refresh();
    return link.IsFresh();
  });
  const uint64_t before = link.channel().LostConnections();
  server = nullptr;
  Await([&] { return link.channel().LostConnections() > before; });
  CHECK_FALSE(link.IsUsable());
}

TEST_CASE("a TCP check follows a port that opens and closes") {
  std::unique_ptr<Server> server = MakeServer();
  REQUIRE(server->Start("127.0.0.1:0").ok());
  TcpCheck check("127.0.0.1:" + std::to_string(server->port()));
  CHECK(Eventually([&check] { return check.Accepts(0); }));
  server = nullptr;
  CHECK(Eventually([&check] { return !check.Accepts(5'000); }));
}

}  // namespace
}  // namespace openefs::calls
