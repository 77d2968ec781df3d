#include "server/traffic/ticket.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <catch2/catch.hpp>
#include <functional>
#include <list>
#include <vector>

namespace openefs::traffic {
namespace {

TEST_CASE("replies to requests that passed a full gate take their slots one by one") {
  constexpr int kRequests = 5;
  constexpr int64_t kRanMs = 20;
  ManualClock clock;
  Scheduler scheduler({.io_bytes = 1});
  const FlowSettings settings{.fs_id = 1};
  rpc::ConnectionState state;
  state.on_park = [](bool, size_t) {};
  state.post = [](const std::function<void()>&) {};
  Connection connection(std::make_shared<Flow>(settings, &scheduler, &clock), settings, "client",
                        &state);
  Scheduler::Call first;
  REQUIRE(scheduler.TryEnter(&first, 0));
  std::list<Ticket> tickets;
  for (int i = 0; i < kRequests; ++i) {
    Slot slot(&tickets.emplace_back(connection, Requester(), /*must_be_fresh=*/true, clock), {}, 0);
    REQUIRE_FALSE(slot.must_wait());
    clock.AdvanceMs(kRanMs);
    slot.set_served(true);
  }

  boost::asio::io_context thread;
  for (auto ticket = tickets.begin(); ticket != tickets.end(); ++ticket) {
    REQUIRE(ticket->owes_slot());
    boost::asio::co_spawn(thread, ticket->RepaySlot(),
                          [&tickets, ticket](const std::exception_ptr&) { tickets.erase(ticket); });
  }
  const int64_t began_ms = SystemClock::Get()->MonotonicMs();
  thread.poll();
  CHECK(tickets.size() == kRequests);
  scheduler.Leave(&first, true, 0);
  thread.run();
  CHECK(tickets.empty());
  // No machine can make timers shorter.
  CHECK(SystemClock::Get()->MonotonicMs() - began_ms >= kRequests * kRanMs);
}

TEST_CASE("requests whose calls hang are parked, and leave the server's budget to others") {
  ManualClock clock;
  const FlowSettings settings{.fs_id = 1};
  rpc::ConnectionState state;
  int parked = 0;
  std::vector<std::function<void()>> posted;
  state.on_park = [&parked](bool waits, size_t) { parked += waits ? 1 : -1; };
  state.post = [&posted](std::function<void()> task) { posted.push_back(std::move(task)); };
  const auto run_posted = [&posted] {
    for (const auto& task : std::exchange(posted, {})) task();
  };
  Scheduler scheduler;
  Connection connection(std::make_shared<Flow>(settings, &scheduler, &clock), settings, "client",
                        &state);
  Ticket ticket(connection, Requester(), /*must_be_fresh=*/false, clock);
  std::list<Slot> calls;
  const auto call = [&] { calls.emplace_back(&ticket, Resource{.metadata_of = 1}, 0); };
  call();
  scheduler.Tick(clock.MonotonicNs() + Scheduler::kOverdueNs - 1);
  CHECK(posted.empty());
  scheduler.Tick(clock.MonotonicNs() + Scheduler::kOverdueNs);
  call();  // its file system is stalled
  run_posted();
  CHECK(parked == 2);
  call();  // it ends before its connection hears that it is late
  calls.clear();
  run_posted();
  CHECK(parked == 0);
}

TEST_CASE("refusals that are held go out when a request is served, or the connection ends") {
  constexpr size_t kRecordBytes = 1 << 30;  // each would wait for longer than the test may
  ManualClock clock;
  const FlowSettings settings{.fs_id = 1};
  rpc::ConnectionState state;
  int parked = 0;
  state.on_park = [&parked](bool waits, size_t) { parked += waits ? 1 : -1; };
  Scheduler scheduler;
  Connection connection(std::make_shared<Flow>(settings, &scheduler, &clock), settings, "client",
                        &state);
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

}  // namespace
}  // namespace openefs::traffic
