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

}  // namespace openefs::traffic
