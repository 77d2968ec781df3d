#include "control/cluster/nodes/readiness.h"

#include <catch2/catch.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "metadata/rules.h"

namespace openefs::control {
namespace {

struct RunningNode {
  uint32_t program;
  std::vector<uint32_t> groups;  // the versions of its replicas; 0: it has applied nothing
};

std::string RefusalOfRoll(const std::vector<RunningNode>& nodes) {
  MetadataAnswers answers;
  for (const RunningNode& node : nodes) {
    pb::MetadataNodeStatus& status = answers[static_cast<NodeId>(answers.size())];
    status.set_max_rules(node.program);
    for (GroupId id = 0; const uint32_t version : node.groups) {
      pb::MetadataNodeStatus::Group& replica = *status.add_groups();
      replica.set_group(id++);
      replica.set_rules(version == 0 ? 1 : version);
      replica.set_time_ms(version);
    }
  }
  return std::string(CheckUpgradeMayRoll(answers).message());
}

TEST_CASE("an upgrade rolls only from a finalized 0.3.0") {
  constexpr uint32_t kNew = metadata::kNewestRules;
  CHECK(RefusalOfRoll({{30, {30, 30}}, {kNew, {30, 30}}}).empty());
  CHECK(RefusalOfRoll({{30, {29, 29}}, {30, {30, 30}}}).empty());  // a replica lags
  CHECK(RefusalOfRoll({{30, {30, 30, 0}}}).empty());
  CHECK(RefusalOfRoll({{kNew, {27, 27}}, {kNew, {27, 27}}}).empty());  // after the stop
  CHECK_THAT(RefusalOfRoll({{30, {30, 29}}}), Catch::Contains("`openefs cluster upgrade` first"));
  CHECK_THAT(RefusalOfRoll({{30, {29, 29}}, {29, {29, 29}}}), Catch::Contains("Stop the roles"));
  CHECK_THAT(RefusalOfRoll({{kNew, {1, 1}}, {0, {0, 0}}}), Catch::Contains("Stop the roles"));
}

}  // namespace
}  // namespace openefs::control
