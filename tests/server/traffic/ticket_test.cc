#include "server/traffic/ticket.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <catch2/catch.hpp>
#include <list>

namespace openefs::traffic {
namespace {

TEST_CASE("replies to requests that ran beyond their window take their turns one by one") {
  constexpr int kRequests = 5;
  constexpr int64_t kRanMs = 20;
  ManualClock clock;
  const FlowSettings settings{.fs_id = 1};
  const auto flow = std::make_shared<Flow>(settings, &clock);
  pb::GrantsResult::Grant grant;
  grant.set_window(1);
  flow->SetWindows(grant);
  rpc::ConnectionState state;
  state.on_park = [](bool, size_t) {};
  Connection connection(flow, settings, "client", &state);
  std::list<Ticket> tickets;
  for (int i = 0; i <= kRequests; ++i) {
    REQUIRE(tickets.emplace_back(connection, 1, clock).TryBegin({}, 0) == (i == 0));
  }
  clock.AdvanceMs(kRanMs);
  tickets.pop_front();

  boost::asio::io_context thread;
  for (auto ticket = tickets.begin(); ticket != tickets.end(); ++ticket) {
    boost::asio::co_spawn(thread, ticket->WaitAfterwards(),
                          [&tickets, ticket](const std::exception_ptr&) { tickets.erase(ticket); });
  }
  const int64_t began_ms = SystemClock::Get()->MonotonicMs();
  thread.run();
  CHECK(tickets.empty());
  // No machine can make timers shorter.
  CHECK(SystemClock::Get()->MonotonicMs() - began_ms >= kRequests * kRanMs);
}

TEST_CASE("refusals that are held go out when a request is served, or the connection ends") {
  constexpr size_t kRecordBytes = 1 << 30;  // each would wait for longer than the test may
  ManualClock clock;
  const FlowSettings settings{.fs_id = 1};
  rpc::ConnectionState state;
  int parked = 0;
  state.on_park = [&parked](bool waits, size_t) { parked += waits ? 1 : -1; };
  Connection connection(std::make_shared<Flow>(settings, &clock), settings, "client", &state);
  boost::asio::io_context thread;
  for (int i = 0; i < 100; ++i)
    boost::asio::co_spawn(thread, connection.HoldRefusal(kRecordBytes),
                          [](const std::exception_ptr&) {});
  thread.poll();
  CHECK(parked == RefusalPace::kMostWaits);
  CHECK(connection.flow().HasParkedMuch());
  SECTION("served") { connection.NoteServed(); }
  SECTION("ended") { connection.End(); }
  thread.run();
  CHECK(parked == 0);
  CHECK_FALSE(connection.flow().HasParkedMuch());
}

TEST_CASE("requests that name no file have a window of their own, and count only as a flood") {
  ManualClock clock;
  const FlowSettings settings{.fs_id = 1};
  const auto flow = std::make_shared<Flow>(settings, &clock);
  rpc::ConnectionState state;
  Connection connection(flow, settings, "client", &state);
  std::list<Ticket> tickets;
  const auto begin = [&](uint64_t client) {
    return tickets.emplace_back(connection, client, clock).TryBeginFree(100);
  };
  const auto tick_twice = [&] {
    clock.AdvanceMs(100);
    flow->Tick();
    clock.AdvanceMs(100);
    return flow->Tick();
  };
  CHECK(begin(1));
  CHECK_FALSE(tick_twice().has_value());
  for (int i = 0; i < 8; ++i) CHECK(begin(1));
  CHECK(tick_twice().value().floods() == 1);

  pb::GrantsResult::Grant grant;
  grant.set_window(4);
  flow->SetWindows(grant);
  CHECK_FALSE(begin(1));
  CHECK(begin(2));
  CHECK(Ticket(connection, 1, clock).TryBegin({}, 0));
  tickets.clear();
  pb::RecordIo::Report report;
  flow->TakeReport(&report);
  CHECK(report.io().total().count() == 1);
}

}  // namespace
}  // namespace openefs::traffic
