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
    REQUIRE(tickets.emplace_back(connection, 1, clock).TryBegin({}) == (i == 0));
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

}  // namespace
}  // namespace openefs::traffic
