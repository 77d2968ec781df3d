#include <algorithm>
#include <catch2/catch.hpp>
#include <vector>

#include "control/health/status/upgrade_progress.h"
#include "control/health/status/verdict.h"
#include "tests/control/health/status/scene.h"

namespace openefs::control::status_testing {
namespace {

struct UpgradeCase {
  const char* says;
  bool is_due;
  const char* command;
  void (*change)(Scene& s);
};

constexpr char kHold[] = "/etc/openefs/hold-upgrade";
constexpr char kFinalize[] = "openefs cluster upgrade";
constexpr char kRestart[] = "openefs cluster restart";
constexpr UpgradeCase kUpgradeCases[] = {
    {"in effect. The cluster runs", true, kFinalize, [](Scene&) {}},
    {"the new program on metadata node 2.", false, kRestart,
     [](Scene& s) { s.metadata_nodes[2].set_max_rules(30); }},
    {"the new program on data node 3.", false, kRestart,
     [](Scene& s) { s.data_nodes[3].clear_build(); }},
    {"the new program on front-ends on host1.", false, kRestart,
     [](Scene& s) { s.front_ends.mutable_front_ends(0)->clear_known_rules(); }},
    {"the new program on a control node.", false, kRestart,
     [](Scene& s) { s.front_ends.set_oldest_control_rules(0); }},
    {"in effect. The cluster runs", false, kFinalize,
     [](Scene& s) { s.front_ends.clear_oldest_control_rules(); }},
    {"an answer from metadata node 3 and data node 3.", false, "", [](Scene& s) { s.StopHost(); }},
    {"an answer from metadata node 4.", false, "", [](Scene& s) { s.leaders[1].add_learners(4); }},
    {"an answer from a front-end.", false, "", [](Scene& s) { s.front_ends.clear_front_ends(); }},
    {"an answer from data node 2.", false, "", [](Scene& s) { s.StopData(2); }},
    {"in effect. The cluster runs", true, kFinalize, [](Scene& s) { s.StopData(2).Wait(); }},
    {"the halted restart.", false, "", [](Scene& s) { s.halted_restart = "frontend on host2"; }},
    {"hold-upgrade on 10.0.0.1, the way back", false, kFinalize,
     [](Scene& s) { s.metadata_nodes[1].mutable_build()->set_upgrade_hold(kHold); }},
    {"hold-upgrade on 10.0.0.2, the way back", false, kFinalize,
     [](Scene& s) { s.data_nodes[2].mutable_build()->set_upgrade_hold(kHold); }},
    {"hold-upgrade on 10.0.0.3, the way back", false, kFinalize,
     [](Scene& s) {
       s.front_ends.mutable_front_ends(2)->mutable_build()->set_upgrade_hold(kHold);
     }},
    {"in effect. The cluster runs", true, kFinalize,
     [](Scene& s) {
       s.metadata_nodes[1].mutable_build()->set_upgrade_hold(kHold);
       s.leaders[0].set_rules(31);  // `cluster upgrade` was interrupted
     }},
    {"in effect. The cluster runs", true, kFinalize,
     [](Scene& s) {
       for (auto& [id, leader] : s.leaders) leader.set_rules(31);
       s.leaders[2].set_rules(30);
       s.leaders[2].set_time_ms(1);
     }},
};

TEST_CASE("status: an unfinished upgrade is a problem, and says what it waits for") {
  for (const UpgradeCase& each : kUpgradeCases) {
    Scene scene;
    each.change(scene.InstallNewProgram());
    CAPTURE(&each - kUpgradeCases);
    CHECK(ProgressOfUpgrade(scene).IsDue() == each.is_due);
    const std::vector<HealthFinding> findings = JudgeCluster(scene).findings;
    const auto found = std::ranges::find_if(findings, [](const HealthFinding& one) {
      return one.text.starts_with("The upgrade from feature version 30 to 31 is not finalized");
    });
    REQUIRE(found != findings.end());
    CHECK(found->health == Health::kDegraded);
    CHECK_THAT(found->text, Catch::Contains(each.says) && Catch::Contains(kFinalize));
    CHECK(found->remedy.command == each.command);
  }
}

TEST_CASE("status: a cluster below the served versions is unavailable") {
  Scene scene;
  scene.InstallNewProgram().leaders[1].set_rules(29);
  CHECK(JudgeCluster(scene).health == Health::kUnavailable);
  CHECK(JudgeCluster(scene).next.command == kFinalize);
  CHECK(JudgeCluster(scene.StopData(3)).next.command == kFinalize);
  CHECK_THAT(JudgeCluster(scene.StopHost()).next.hint, Catch::Contains("remove-replica"));
}

TEST_CASE("status: after an upgrade, only a forgotten hold is noted") {
  Scene scene;
  for (auto& [id, leader] : scene.InstallNewProgram().leaders) leader.set_rules(31);
  for (const NodeId id : {1, 2, 3}) scene.leaders[2].add_voters(id);  // before its first entry
  CHECK_FALSE(ProgressOfUpgrade(scene).IsUnfinished());
  CHECK(JudgeCluster(scene).next.command.empty());
  scene.metadata_nodes[1].mutable_build()->set_upgrade_hold(kHold);
  CHECK(JudgeCluster(scene).next.command == absl::StrCat("rm ", kHold));
  scene.release.emplace().has_block_volumes = true;
  CHECK_THAT(JudgeCluster(scene).next.hint, Catch::Contains("set holdUpgrade=false"));
}

}  // namespace
}  // namespace openefs::control::status_testing
