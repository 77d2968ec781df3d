#include "control/jobs/group_turns.h"
#include <catch2/catch.hpp>
#include "tests/control/fakes.h"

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

}  // namespace openefs::control
