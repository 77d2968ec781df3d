#include "control/core/scheduler/group_turns.h"
#include <catch2/catch.hpp>
#include "tests/control/support/fakes.h"

namespace openefs::control {

TEST_CASE("a busy group is visited in every round, idle and failing ones in turns") {
  const auto state = std::make_shared<pb::ClusterState>();
  for (GroupId id = 2; id <= 300; ++id) {
    pb::MetadataGroup* group = state->add_metadata_groups();
    group->set_id(id);
    group->set_ready(true);
  }
  JobFixture world(nullptr, state, nullptr);
  std::map<GroupId, int> visits;
  const auto visit = [&](GroupId group) -> absl::StatusOr<RoundEnd> {
    ++visits[group];
    if (group == 5) return absl::UnavailableError("no leader");
    return group == 7 ? RoundEnd::kMore : RoundEnd::kIdle;
  };
  GroupTurns turns;
  for (int round = 0; round <= 64; ++round)
    CHECK(turns.Run(world.context, visit).value() == RoundEnd::kMore);
  CHECK(visits.extract(7).mapped() == 65);
  CHECK(visits.size() == 299);
  for (const auto& [group, count] : visits) CHECK((count == 2 || count == 3));
}

TEST_CASE("a group that was slow to fail is not waited for again until it answers") {
  const auto state = std::make_shared<pb::ClusterState>();
  state->add_metadata_groups()->set_id(2);
  state->mutable_metadata_groups(0)->set_ready(true);
  absl::Status of_second = absl::UnavailableError("no leader");
  JobFixture world(nullptr, state, [&](auto&&...) { return of_second; });
  std::map<GroupId, int> visits;
  const auto visit = [&](GroupId group) -> absl::StatusOr<RoundEnd> {
    ++visits[group];
    if (group == 1 || of_second.ok()) return RoundEnd::kMore;
    world.clock.AdvanceMs(20'000);
    return of_second;
  };
  GroupTurns turns;
  for (int round = 0; round < 10; ++round) REQUIRE(turns.Run(world.context, visit).ok());
  CHECK(visits == std::map<GroupId, int>{{1, 10}, {2, 1}});
  of_second = absl::OkStatus();
  for (int round = 0; round < 2; ++round) REQUIRE(turns.Run(world.context, visit).ok());
  CHECK(visits[2] == 2);
}

}  // namespace openefs::control
