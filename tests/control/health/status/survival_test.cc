// What status and maintenance say where a host has several fragments of a blob.
#include <catch2/catch.hpp>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/health/maintenance/assessment.h"
#include "control/health/maintenance/host_window.h"
#include "control/health/status/verdict.h"
#include "tests/control/health/status/scene.h"

namespace openefs::control::status_testing {
namespace {

void GiveOwnDisks(Scene& scene, pb::Code code) {
  scene.state.mutable_map()->mutable_placement_groups(0)->set_code(code);
  for (auto& [id, node] : scene.metadata_nodes) node.add_disks("system");
  for (pb::DataNode& node : *scene.state.mutable_map()->mutable_data_nodes()) {
    node.set_host(node.address().substr(0, node.address().find(':')));
    node.set_capacity_bytes(1'000);
    node.add_disks(absl::StrCat("disk", node.node_id()));
    *scene.data_nodes[node.node_id()].mutable_disks() = node.disks();
  }
}

// Its data nodes have the ids from 4 on.
Scene OneHostOfDisks(int disks) {
  Scene scene;
  GiveOwnDisks(scene.BeginOnOneHost(disks), disks == 3 ? pb::RS_2_1_ONE_HOST : pb::RS_4_2_ONE_HOST);
  scene.metadata_nodes[1].mutable_mirror()->set_state(pb::MetadataNodeStatus::Mirror::FOLLOWING);
  return scene;
}

// Host N has the data nodes N and N + 3.
Scene ThreeHostsOfTwoDisks() {
  Scene scene;
  pb::PlacementGroup& group = *scene.state.mutable_map()->mutable_placement_groups(0);
  group.set_shares_hosts(true);
  for (const NodeId host : {1, 2, 3}) {
    scene.AddDataNode(host + 3, absl::StrCat("az-", host), absl::StrCat("10.0.0.", host));
    group.add_node_ids(host + 3);
  }
  GiveOwnDisks(scene, pb::RS_3_3);
  return scene;
}

void CheckStatusSays(const Scene& scene, DataSafety safety, const std::string& text) {
  const ClusterVerdict verdict = JudgeCluster(scene);
  std::string said = verdict.data_reason;
  for (const HealthFinding& finding : verdict.findings) said += "\n" + finding.text;
  CHECK_THAT(said, Catch::Contains(text));
  CHECK(verdict.data == safety);
}

TEST_CASE("status: one host with 2+1 survives a disk, and then writes without a spare fragment") {
  Scene scene = OneHostOfDisks(3);
  CheckStatusSays(scene, DataSafety::kAtRisk, "any one disk, but not of the host.");
  scene.StopData(4);
  CHECK_THAT(JudgeCluster(scene).data_reason, Catch::Contains("go on without a spare fragment"));
  CheckStatusSays(scene, DataSafety::kAtRisk, "the metadata disk, but not of a data disk");
}

TEST_CASE("status: one host with 4+2 survives two data disks, unless one has the metadata") {
  Scene scene = OneHostOfDisks(6);
  CheckStatusSays(scene, DataSafety::kAtRisk, "any one disk or any two data disks");
  SECTION("the metadata is on a data disk") { scene.metadata_nodes[1].set_disks(0, "disk4"); }
  SECTION("a disk is down") { scene.StopData(4); }
  SECTION("blobs lack a fragment") { scene.backlog.least_spare = 1; }
  SECTION("two nodes are on one disk") { scene.data_nodes[5].set_disks(0, "disk4"); }
  CheckStatusSays(scene, DataSafety::kAtRisk, "any one disk, but not of the host.");
}

TEST_CASE("status: three hosts with 3+3 count their fragments by host") {
  Scene scene = ThreeHostsOfTwoDisks();
  const auto says = [&](const char* text) { CheckStatusSays(scene, DataSafety::kSafe, text); };
  says("full redundancy. It survives the loss of a host and one more data disk.\n");
  says("Large writes wait while a host and a disk of another host are both down.");
  SECTION("a fragment is late") {
    scene.backlog.least_spare_without_host = 0;
    says("Writes of the last minute may survive only the host.");
  }
  SECTION("a host has just returned") {
    scene.backlog.least_spare_without_host = -1;
    says("but not another host");
  }
  SECTION("the metadata is on a data disk") {
    scene.metadata_nodes[2].set_disks(0, "disk2");
    says("It survives the loss of a host.\n");
  }
  SECTION("a disk is down") {
    scene.StopData(1);
    says("another host can fail without loss");
    says("Large writes wait if another host goes down now.");
  }
  SECTION("a host is down") {
    scene.StopHost().StopData(6);
    says("Another disk can fail without loss, but not another host.");
    says("Large writes wait if one more disk goes down now.");
    CheckStatusSays(scene.StopData(1), DataSafety::kAtRisk, "accepts no writes");
  }
}

TEST_CASE("status: a code for one host stays until its data fits on three zones") {
  Scene scene;
  GiveOwnDisks(scene.BeginOnOneHost(3, 3), pb::RS_2_1_ONE_HOST);
  CheckStatusSays(scene, DataSafety::kAtRisk, "Spreading over three zones");
  for (const NodeId id : {4, 5, 6}) scene.data_nodes[id].set_live_bytes(600);
  CheckStatusSays(scene, DataSafety::kAtRisk, "Pool standard stays on the first host");
}

TEST_CASE("status: a pool that cannot spread does not hide what still spreads") {
  Scene scene;
  scene.BeginOnOneHost(1, 3);
  pb::PlacementGroup& cold = *scene.state.mutable_map()->add_placement_groups();
  cold = scene.state.map().placement_groups(0);
  cold.set_id(cold.id() | 1 << 14);
  for (const NodeId id : {2, 3}) scene.Data(id).set_storage_classes(1);
  const auto reason = [&] { return JudgeCluster(scene).data_reason; };

  CHECK_THAT(reason(), Catch::Contains("Spreading over three zones: 1 of 2 placement groups"));
  CheckStatusSays(scene, DataSafety::kAtRisk, "Pool ia does not survive the loss of a host");
  for (const NodeId id : {2, 3}) {
    scene.state.mutable_map()->mutable_placement_groups(0)->add_node_ids(id);
  }
  CHECK_THAT(reason(), Catch::Contains("0 of 2 placement groups and 2 metadata groups are left"));
  scene.leaders = Scene().leaders;
  CHECK_THAT(reason(), Catch::StartsWith("Pool ia does not survive the loss of a host"));
}

TEST_CASE("status: spreading shows how far the rewrite has got") {
  Scene scene;
  GiveOwnDisks(scene.BeginOnOneHost(3, 3), pb::RS_2_1_ONE_HOST);
  scene.state.mutable_map()->add_widenings()->set_code(pb::RS_1_2);
  scene.widening.set_counted(true);
  scene.widening.set_total_bytes(400);
  scene.widening.set_left_bytes(100);
  CheckStatusSays(scene, DataSafety::kAtRisk, "file data is rewritten (75% done, 100 B left)");
}

TEST_CASE("status: a pool that has two codes gets one finding") {
  Scene scene = OneHostOfDisks(6);
  pb::PlacementGroup& old = *scene.state.mutable_map()->add_placement_groups();
  old.set_id(2);
  old.set_code(pb::RS_2_1_ONE_HOST);
  old.set_retired(true);
  for (const NodeId id : {4, 6, 7}) old.add_node_ids(id);
  const auto of_pool = [&] {
    std::string said;
    for (const HealthFinding& each : JudgeCluster(scene).findings) {
      if (each.health != Health::kHealthy && each.text.starts_with("Pool")) said += each.text;
    }
    return said;
  };
  scene.StopData(4);  // new data still gets a spare fragment
  CHECK(of_pool() == "Pool standard has no redundancy left.");
  scene.StopData(5);
  CHECK(of_pool() ==
        "Pool standard has no redundancy left. Writes go on without a spare fragment.");
}

TEST_CASE("maintenance: a host with two fragments of each blob needs all other disks") {
  Scene scene = ThreeHostsOfTwoDisks();
  const auto assess = [&](const char* host) {
    const auto result = AssessMaintenance(scene, *WindowFor(scene, host), {}, false);
    return absl::StrCat(absl::StrJoin(result.blockers, " "), absl::StrJoin(result.warnings, " "));
  };
  CHECK_THAT(assess("10.0.0.1"), Catch::Contains("one more failed disk makes large writes wait") &&
                                     !Catch::Contains("Pool"));
  scene.StopData(2);
  CHECK_THAT(assess("10.0.0.1"), Catch::Contains("Pool standard would have no redundancy left."));
  CHECK_THAT(assess("10.0.0.2"), !Catch::Contains("Pool"));
}

}  // namespace
}  // namespace openefs::control::status_testing
