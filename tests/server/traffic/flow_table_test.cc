#include "server/traffic/flow_table.h"

#include <catch2/catch.hpp>

namespace openefs::traffic {

TEST_CASE("a front-end tells of a large writer, whatever many small requests others make") {
  ManualClock clock;
  FlowTable table(&clock);
  std::vector<std::shared_ptr<Flow>> flows;
  for (FileSystemId fs = 1; fs <= 20; ++fs) {
    FlowSettings settings;
    settings.fs_id = fs;
    Flow& flow = *flows.emplace_back(table.Join(settings));
    Outcome outcome;
    outcome.io.message_bytes = outcome.io.written_bytes = fs == 1 ? 1 << 20 : 100;
    for (int i = 0; i < (fs == 1 ? 1 : 10); ++i) {
      flow.End({}, /*had_turn=*/false, "10.0.0.1", outcome, clock.MonotonicNs());
    }
  }
  clock.AdvanceMs(2'000);
  for (const auto& flow : flows) flow->Tick();
  pb::FrontEnd told;
  table.Tell(&told);
  REQUIRE(told.activity_size() == 16);
  CHECK(told.activity(15).fs_id() == 1);
}

TEST_CASE("a front-end tells for five minutes of users whose clients have gone") {
  ManualClock clock;
  FlowTable table(&clock);
  const auto write = [&](uint32_t uid, int times) {
    const std::shared_ptr<Flow> flow = table.Join({});
    Outcome outcome{.io = {}, .inode = uid, .came_ns = clock.MonotonicNs(), .uid = uid};
    outcome.io.message_bytes = outcome.io.written_bytes = 1 << 20;
    for (int i = 0; i < times; ++i) flow->End({}, false, "10.0.0.1", outcome, clock.MonotonicNs());
    pb::RecordIo::Report report;
    flow->TakeReport(&report);
  };
  const auto after = [&](int seconds) {
    for (; seconds > 0; --seconds) {
      clock.AdvanceMs(1'000);
      for (const auto& flow : table.All()) flow->Tick();
    }
    pb::FrontEnd told;
    table.Tell(&told);
    return told;
  };
  write(7, 900);
  after(100);
  write(8, 100);
  after(3);
  write(7, 50);
  const pb::FrontEnd told = after(100);
  CHECK(told.activity().empty());
  REQUIRE(told.recent_activity_size() == 1);
  const pb::Activity& recent = told.recent_activity(0);
  REQUIRE(recent.users_size() == 2);
  CHECK((recent.users(0).uid() == 7 && recent.users(0).written_bytes() == 950u << 20));
  CHECK(recent.clients(0).requests() == 1'050);
  CHECK(std::ranges::count(recent.samples(), 7u, &pb::Activity::Sample::inode) > 40);
  CHECK(after(170).recent_activity(0).users(0).uid() == 8);
  CHECK(after(120).recent_activity().empty());
}

TEST_CASE("a few large writes among many small requests get their share of the samples") {
  Activity activity(0);
  int64_t now_ns = 0;
  for (int window = 0; window < 50; ++window) {
    for (int i = 0; i < 200; ++i) {
      Outcome outcome;
      outcome.inode = i == 100 ? 7 : 8;
      if (i == 100) outcome.io.message_bytes = outcome.io.written_bytes = 8 << 20;
      activity.Add("10.0.0.1", outcome, now_ns);
    }
    activity.Tick(now_ns += 2'000'000'000);
  }
  CHECK(std::ranges::count(activity.Recent().samples(), 7u, &pb::Activity::Sample::inode) > 40);
}

}  // namespace openefs::traffic
