#include "host/membership/join_plan.h"

#include <catch2/catch.hpp>

#include "host/membership/init_cluster.h"
#include "host/membership/second_disk.h"
#include "tests/common/directory_contents.h"
#include "tests/host/membership/planned_host.h"

namespace openefs {
namespace {

using Catch::Matchers::Contains;

struct JoiningHost : PlannedHost {
  JoiningHost() { token.members = {"127.0.0.10:7001"}; }

  absl::StatusOr<JoinPlan> TryPlan() {
    const auto before = DirectoryContents(root.path());
    absl::StatusOr<JoinPlan> plan = PlanJoin(options, token, written, remarks);
    CHECK(DirectoryContents(root.path()) == before);
    return plan;
  }
  JoinPlan Plan() {
    const absl::StatusOr<JoinPlan> plan = TryPlan();
    REQUIRE(plan.status() == absl::OkStatus());
    return *plan;
  }
  std::string Refusal() { return std::string(TryPlan().status().message()); }

  void Join() {
    written = Plan().roles;
    for (HostRole& role : written) role.written = true;
  }

  HostOptions options = Options();
  control::JoinToken token;
  std::vector<HostRole> written;
};

TEST_CASE_METHOD(JoiningHost, "join plan: the roles are those of the command, or of the token") {
  const auto roles_for = [this](std::vector<std::string> named, std::vector<std::string> admitted) {
    options.roles = std::move(named);
    token.roles = std::move(admitted);
    const JoinPlan plan = Plan();
    return NamesOf(plan.roles) + (plan.offers_metadata ? " (metadata)" : "");
  };
  CHECK(roles_for({}, {}) == "datanode-disk1 control frontend (metadata)");
  CHECK(roles_for({}, {"control", "metadata"}) == "control (metadata)");
  CHECK(roles_for({}, {"datanode"}) == "datanode-disk1");
  CHECK(roles_for({}, {"metadata"}) == "metadata");
  CHECK(roles_for({"frontend"}, {}) == "frontend");
  // The cluster gets one request, so it refuses all roles or none.
  CHECK(roles_for({"control", "metadata"}, {"control"}) == "metadata control");
}

TEST_CASE_METHOD(JoiningHost,
                 "join plan: a repetition adds only what is new, at the same address") {
  options.disks = {Disk("one"), Disk("two")};
  Join();
  written.erase(written.begin());  // the first disk has gone, and left its name and port free
  options.address.clear();
  options.disks = {Disk("two"), Disk("three")};
  options.storage_classes = {"archive"};
  const JoinPlan plan = Plan();
  CHECK(plan.address == "127.0.0.11");
  REQUIRE(NamesOf(plan.roles) == "datanode-disk2 control frontend datanode-disk1");
  CHECK(plan.roles[0].config.storage_classes.empty());
  const HostRole& added = plan.roles.back();
  CHECK((!added.written && added.config.data_dir == root / "three/openefs"));
  CHECK(added.config.calls_listen == "127.0.0.11:7002");
  CHECK(added.config.storage_classes == options.storage_classes);
}

TEST_CASE_METHOD(JoiningHost, "join plan: a new host's mistakes are refused before it enrols") {
  std::string words;
  SECTION("the pasted zone") {
    options.az = "AZ";
    words = "replace AZ";
  }
  SECTION("a zone that the cluster map cannot hold") {
    options.az = std::string(65, 'z');
    words = "at most 64";
  }
  SECTION("a port of its own") {
    options.nfs_port = 7002;
    words = "datanode-disk1 needs port 7002";
  }
  SECTION("a used directory for the metadata that it asks for") {
    options.roles = {"metadata", "datanode"};
    Disk("data/metadata/log");
    words = "is not empty";
  }
  CHECK_THAT(Refusal(), Contains(words));
}

TEST_CASE_METHOD(JoiningHost,
                 "join plan: a flag that would be ignored is refused before a disk is added") {
  Join();
  options.disks = {Disk("new")};
  options.nfs_port = 2050;
  options.given_flags = {"--nfs-port"};
  CHECK_THAT(Refusal(), Contains("--nfs-port differs"));
  options.az = "az-b";
  CHECK_THAT(Refusal(), Contains("in az-a already"));
}

TEST_CASE_METHOD(JoiningHost,
                 "join plan: --data-dir may be meant for a metadata node that is to come") {
  Join();
  options.data_dir = root / "new";
  options.given_flags = {"--data-dir"};
  CHECK(Plan().offers_metadata);
  token.roles = {"datanode"};
  CHECK_THAT(Refusal(), Contains("--data-dir differs"));
}

TEST_CASE_METHOD(JoiningHost, "join plan: a host of another cluster is refused") {
  InitOptions first;
  first.host = options;
  written = InitCluster(first, remarks).value().roles;
  token.authority = "of another cluster";
  CHECK_THAT(Refusal(), Contains("the token is of another authority"));
  control::Enrolled enrolled;
  enrolled.cluster_id = written[0].config.cluster_id;
  CHECK(CheckEnrolment(enrolled, written, 0).ok());
  enrolled.cluster_id = "another";
  CHECK(absl::IsFailedPrecondition(CheckEnrolment(enrolled, written, 0)));
}

TEST_CASE("join plan: the host's clock may be a minute off") {
  control::Enrolled enrolled;
  enrolled.time_ms = 100'000;
  CHECK(CheckEnrolment(enrolled, {}, 160'000).ok());
  CHECK_THAT(CheckEnrolment(enrolled, {}, 161'000).ToString(), Contains("61 s ahead of"));
  CHECK_THAT(CheckEnrolment(enrolled, {}, 39'000).ToString(), Contains("61 s behind"));
}

TEST_CASE("join plan: a new metadata node takes the place of the one at its address") {
  RoleConfig config;
  config.node_id = 4;
  config.calls_advertise = "b:7001";
  config.metadata_nodes = {{1, "az-a", "a:7001"}, {2, "az-b", "b:7001"}};
  ListSelfAsMember(&config);
  CHECK(config.joins);
  REQUIRE(config.metadata_nodes.size() == 2);
  CHECK((config.metadata_nodes[0].id == 1 && config.metadata_nodes[1].id == 4));
}

TEST_CASE("join plan: a second disk replaces the first only if that is nearly full and smaller") {
  pb::ClusterMap map;
  pb::DataNode& first = *map.add_data_nodes();
  first.set_node_id(1);
  first.set_capacity_bytes(800);
  CHECK(ChooseSecondDiskUse(map, 1, 2'000) == SecondDiskUse::kAsAnyOther);
  map.add_placement_groups()->add_node_ids(1);
  CHECK(ChooseSecondDiskUse(map, 1, 2'000) == SecondDiskUse::kSecondCopy);
  first.set_low_space(true);
  CHECK(ChooseSecondDiskUse(map, 1, 2'000) == SecondDiskUse::kReplacesFirst);
  CHECK(ChooseSecondDiskUse(map, 1, 1'000) == SecondDiskUse::kSecondCopy);
  CHECK(ChooseSecondDiskUse(map, 1, 0) == SecondDiskUse::kSecondCopy);
  first.set_draining(true);
  CHECK(ChooseSecondDiskUse(map, 1, 0) == SecondDiskUse::kReplacesFirst);
  map.mutable_placement_groups(0)->add_node_ids(2);
  CHECK(ChooseSecondDiskUse(map, 1, 2'000) == SecondDiskUse::kAsAnyOther);
}

}  // namespace
}  // namespace openefs
