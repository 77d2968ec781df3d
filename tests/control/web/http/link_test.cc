#include "control/web/http/link.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <future>
#include <list>

namespace openefs::control {
namespace {

constexpr uint64_t kLinkMib = 1 << 20;

// Sends objects of 8 MiB for ever, in virtual time. Rates are in MiB/s.
struct SimulatedLink {
  struct Flow {
    LinkWindow::Request request;
    int64_t began_ms = 0;
    double left = 8 * kLinkMib;
  };

  void Run(int64_t ms) {
    constexpr int64_t kTickMs = 10;
    most_flows = refusals = longest_ms = objects = 0;
    for (const int64_t end_ms = now_ms + ms; now_ms < end_ms; now_ms += kTickMs) {
      std::list<LinkWindow::Request> refused;
      while (window.HasRoom(now_ms)) {
        const LinkWindow::Request request = window.Begin(8 * kLinkMib);
        if (std::ssize(flows) < capacity) {
          flows.push_back({request, now_ms});
        } else {
          refused.push_back(request);
        }
      }
      refusals += std::ssize(refused);
      for (const LinkWindow::Request& request : refused) window.End(request, true);
      most_flows = std::max<int64_t>(most_flows, std::ssize(flows));
      const double rate = std::min(flow_rate, total_rate / static_cast<double>(flows.size()));
      const double moved = rate * kLinkMib * kTickMs / 1'000;
      for (Flow& flow : flows) {
        flow.left -= moved;
        window.NoteMoved(static_cast<uint64_t>(moved), now_ms);
        if (flow.left > 0) continue;
        window.End(flow.request, false);
        longest_ms = std::max(longest_ms, now_ms - flow.began_ms);
        ++objects;
      }
      std::erase_if(flows, [](const Flow& flow) { return flow.left <= 0; });
    }
  }

  double flow_rate = 6;
  double total_rate = 1e9;
  int64_t capacity = INT64_MAX;  // the server refuses further requests

  // Of the last run.
  int64_t most_flows = 0;
  int64_t refusals = 0;
  int64_t longest_ms = 0;
  int64_t objects = 0;

  LinkWindow window{{.least_bytes = 8 * kLinkMib, .horizon_ms = 16'000}};
  std::list<Flow> flows;
  int64_t now_ms = 0;
};

}  // namespace

TEST_CASE("link: connections are added while they add speed") {
  SimulatedLink link;
  link.Run(1'000);
  CHECK(link.most_flows >= 16);

  SimulatedLink slow{.flow_rate = 1};
  slow.Run(60'000);
  CHECK(slow.most_flows == kMostLinkRequests);
}

TEST_CASE("link: a thin link gets few requests, which end within twice the horizon") {
  SimulatedLink link{.total_rate = GENERATE(0.3, 1.0, 10.0)};
  link.Run(600'000);
  CHECK(link.most_flows <= 2 * link.total_rate + 1);
  CHECK(link.longest_ms <= 32'000);
  CHECK(link.objects >= 0.9 * 600 * link.total_rate / 8);
}

TEST_CASE("link: one that hangs gets no further request") {
  SimulatedLink link{.total_rate = 0};
  link.Run(60'000);
  CHECK(link.most_flows == 1);
}

TEST_CASE("link: a server that throttles is asked for what it can do, and for more afterwards") {
  SimulatedLink link;
  link.Run(5'000);
  link.capacity = 8;
  link.Run(10'000);
  link.Run(120'000);
  CHECK(link.refusals <= link.objects / 10);
  CHECK(link.objects >= 0.6 * 120 * 8 * 6 / 8);
  link.capacity = INT64_MAX;
  link.Run(60'000);
  CHECK(link.most_flows >= 32);
}

TEST_CASE("link: requests that fail together halve the window once") {
  LinkWindow window({.least_bytes = UINT64_MAX});
  std::list<LinkWindow::Request> requests;
  while (window.HasRoom(0)) requests.push_back(window.Begin(1));
  REQUIRE(requests.size() == kMostLinkRequests);
  for (const LinkWindow::Request& request : requests) window.End(request, true);
  int running = 0;
  for (; window.HasRoom(0); ++running) window.Begin(1);
  CHECK(running == kMostLinkRequests / 2);
}

TEST_CASE("link: a request waits for its turn, unless it is small") {
  Link link({.least_bytes = kLinkMib});
  StopSignal signal;
  auto first = link.Begin(kLinkMib, 0, signal).value();
  CHECK(link.Begin(0, 0, signal).ok());
  CHECK(IsLinkBusy(link.Begin(kLinkMib, 0, signal).status()));
  auto second = std::async(std::launch::async,
                           [&] { return link.Begin(kLinkMib, INT64_MAX, signal).status(); });
  SECTION("the first one ends") {
    first.reset();
    CHECK(second.get().ok());
  }
  SECTION("the process stops") {
    signal.Stop();
    CHECK(absl::IsCancelled(second.get()));
  }
  SECTION("another one times out") {
    while (second.wait_for(std::chrono::milliseconds(1)) != std::future_status::ready)
      link.Begin(0, 0, signal).value()->NoteTimeout();
    const absl::Status status = second.get();
    CHECK(absl::IsUnavailable(status));
    CHECK_FALSE(IsLinkBusy(status));
  }
}

}  // namespace openefs::control
