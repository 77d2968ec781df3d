#include "host/recovery/mirror_plan.h"

#include <catch2/catch.hpp>
#include <tuple>

namespace openefs {
namespace {

using Mirror = pb::MetadataNodeStatus::Mirror;
using Outcome = std::tuple<std::string, bool, bool>;  // directory, configures, restarts

// The mirror follows on the first of three disks. The third is a partition of the metadata's.
MirrorFacts MirroredHost() {
  MirrorFacts facts;
  facts.node.set_node_id(1);
  pb::MetadataNodeStatus::Group& group = *facts.node.add_groups();
  group.set_is_leader(true);
  group.add_voters(1);
  group.add_learners(2);
  facts.metadata_dir = "/d/metadata";
  for (const int disk : {1, 2, 3}) {
    const std::string directory = "/d/disk" + std::to_string(disk) + "/openefs";
    facts.disks.push_back({directory, directory + "/m", disk == 3});
    facts.volume_ids[directory + "/m"] = disk;
  }
  facts.configured = "/d/disk1/openefs/m";
  facts.best_other = "/d/disk2/openefs/m";
  facts.node.mutable_mirror()->set_state(Mirror::FOLLOWING);
  facts.node.mutable_mirror()->set_directory(facts.configured);
  facts.node.mutable_mirror()->set_volume_id(1);
  return facts;
}

Outcome OutcomeOf(const MirrorFacts& facts, const std::string& disk = "") {
  const absl::StatusOr<MirrorPlan> plan = PlanMirror(facts, disk);
  REQUIRE(plan.status() == absl::OkStatus());
  return {plan->directory, plan->configures, plan->restarts};
}

TEST_CASE("mirror plan: a mirror that works stays, without a restart") {
  MirrorFacts facts = MirroredHost();
  CHECK(OutcomeOf(facts) == Outcome("/d/disk1/openefs/m", false, false));
  CHECK(OutcomeOf(facts, "/d/disk1") == Outcome("/d/disk1/openefs/m", false, false));
  facts.configured = "/d/disk3/openefs/m";  // the node has moved it by itself
  CHECK(OutcomeOf(facts) == Outcome("/d/disk1/openefs/m", true, false));
  facts.node.mutable_mirror()->set_volume_id(9);  // another disk is mounted there now
  CHECK(OutcomeOf(facts) == Outcome("/d/disk1/openefs/m", true, true));
}

TEST_CASE("mirror plan: the best other disk takes a mirror that fails or protects nothing") {
  MirrorFacts facts = MirroredHost();
  SECTION("failing") { facts.node.mutable_mirror()->set_state(Mirror::FAILING); }
  SECTION("beside the metadata") { facts.node.mutable_mirror()->set_shares_volume(true); }
  SECTION("configured by a run that was interrupted") { facts.node.clear_mirror(); }
  SECTION("never configured") {
    facts.node.clear_mirror();
    facts.configured.clear();
  }
  CHECK(OutcomeOf(facts) == Outcome("/d/disk2/openefs/m", true, true));
  facts.best_other.clear();
  CHECK(PlanMirror(facts, "").status().message() == "this host has no data disk");
}

TEST_CASE("mirror plan: --disk names a data disk, and makes no good mirror worse") {
  MirrorFacts facts = MirroredHost();
  CHECK(OutcomeOf(facts, "/d/disk2") == Outcome("/d/disk2/openefs/m", true, true));
  CHECK(absl::IsInvalidArgument(PlanMirror(facts, "/d/disk").status()));
  CHECK(absl::IsFailedPrecondition(PlanMirror(facts, "/d/disk3").status()));
  facts.node.mutable_mirror()->set_state(Mirror::FAILING);
  CHECK(OutcomeOf(facts, "/d/disk3") == Outcome("/d/disk3/openefs/m", true, true));
}

TEST_CASE("mirror plan: only a node with other voters is told that it needs no mirror") {
  MirrorFacts facts = MirroredHost();
  facts.node.mutable_groups(0)->set_is_leader(false);
  CHECK(absl::IsUnavailable(PlanMirror(facts, "").status()));
  facts.node.mutable_groups(0)->set_is_leader(true);
  facts.node.mutable_groups(0)->add_voters(2);
  CHECK(absl::IsFailedPrecondition(PlanMirror(facts, "").status()));
}

}  // namespace
}  // namespace openefs
