#include "host/membership/init_plan.h"

#include <catch2/catch.hpp>
#include <fstream>

#include "common/config/print_role_config.h"
#include "host/membership/init_cluster.h"
#include "tests/common/directory_contents.h"
#include "tests/host/membership/planned_host.h"

namespace openefs {
namespace {

using Catch::Matchers::Contains;

struct FirstHostFixture : PlannedHost {
  FirstHostFixture() { options.host = Options(); }

  std::vector<HostRole> Written() const { return ReadHostRoles(root / "etc").value(); }

  std::vector<HostRole> Plan() {
    SeededRandom random(1);
    const auto before = DirectoryContents(root.path());
    const absl::StatusOr<InitPlan> plan = PlanInit(options, Written(), random, remarks);
    REQUIRE(plan.status() == absl::OkStatus());
    CHECK(DirectoryContents(root.path()) == before);
    return plan->roles;
  }

  std::vector<HostRole> Init() {
    REQUIRE(InitCluster(options, remarks).status() == absl::OkStatus());
    return Written();
  }

  // Of the whole procedure, which must leave the host as it was.
  std::string Refusal() {
    const auto before = DirectoryContents(root.path());
    const absl::Status status = InitCluster(options, remarks).status();
    const bool is_unchanged = DirectoryContents(root.path()) == before;
    CHECK(is_unchanged);
    return std::string(status.message());
  }

  InitOptions options;
};

TEST_CASE_METHOD(FirstHostFixture,
                 "init plan: the first host gets every role, and a node per disk") {
  options.host.disks = {Disk("one"), Disk("two"), root / "one/../one"};
  options.subnets = {{"az-a", "10.0.1.128/25"}, {"az-a", "fd00:1::100/120"}};
  const std::vector<HostRole> roles = Plan();
  REQUIRE(NamesOf(roles) == "metadata datanode-disk1 datanode-disk2 control frontend");
  for (const HostRole& role : roles) {
    CHECK(role.config.cluster_id == SeededRandom(1).Bytes(16));
    CHECK(role.config.az == "az-a");
    CHECK(role.config.node_id == (role.name == "datanode-disk2" ? 2 : 1));
    CHECK(role.config.metadata_nodes.at(0).address == "127.0.0.11:7001");
    CHECK(role.config.root_key_file.empty() == (role.name != "metadata" && role.name != "control"));
  }
  CHECK(roles[2].config.data_dir == root / "two/openefs");
  CHECK(roles[2].config.calls_listen == "127.0.0.11:7003");
  CHECK(roles[3].config.subnets.size() == 2);
  CHECK((roles[0].config.mirror_dir.empty() && !roles[0].config.joins));
}

TEST_CASE_METHOD(FirstHostFixture, "init plan: a single host mirrors its metadata on a data disk") {
  options.hosts = 1;
  options.host.disks = {Disk("one")};
  CHECK(Plan()[0].config.mirror_dir == root / "one/openefs/metadata-mirror");
}

TEST_CASE_METHOD(FirstHostFixture, "init plan: roles advertise the address, and bind --bind") {
  options.host.address = "host-a.example";
  options.host.bind = "0.0.0.0";
  options.host.roles = {"metadata", "frontend"};
  const std::vector<HostRole> roles = Plan();
  REQUIRE(NamesOf(roles) == "metadata frontend");
  CHECK(roles[0].config.calls_listen == "0.0.0.0:7001");
  CHECK(roles[0].config.metadata_nodes[0].address == "host-a.example:7001");
  CHECK(roles[1].config.advertise == "host-a.example");
}

TEST_CASE_METHOD(FirstHostFixture, "init plan: an IPv6 address may be spelled in any way") {
  options.host.address = GENERATE("fd00::a", "FD00:0::A", "[fd00::a]");
  options.host.bind = options.host.address;
  options.host.given_flags = {"--address", "--bind"};
  CHECK(Plan()[0].config.calls_advertise == "[fd00::a]:7001");
}

TEST_CASE_METHOD(FirstHostFixture, "init plan: a relative --data-dir gives a valid configuration") {
  options.host.data_dir = std::filesystem::relative(root / "data");
  REQUIRE(InitCluster(options, remarks).ok());
  CHECK(ReadHostRoles(root / "etc").status() == absl::OkStatus());
}

TEST_CASE_METHOD(FirstHostFixture,
                 "init plan: bad options are refused before anything is written") {
  const auto refuses = [this](const std::string& words, const auto& change) {
    options = InitOptions();
    options.host = Options();
    change(options.host);
    CHECK_THAT(Refusal(), Contains(words));
  };
  refuses("needs a metadata node", [](auto& host) { host.roles = {"datanode"}; });
  refuses("is not valid", [](auto& host) { host.az = "zone a"; });
  refuses("is not valid", [](auto& host) { host.az = ""; });
  refuses("at most 64", [](auto& host) { host.az = std::string(65, 'z'); });
  refuses("--region", [this](auto&) { options.region = ""; });
  refuses("--data-dir", [](auto& host) { host.data_dir = ""; });
  refuses("names no host", [](auto& host) { host.address = "0.0.0.0"; });
  refuses("without a port", [](auto& host) { host.address = "127.0.0.11:7001"; });
  refuses("not a directory", [this](auto& host) { host.disks = {root / "absent"}; });
  refuses("control needs port 2999", [](auto& host) { host.nfs_port = 2999; });
  refuses("metadata needs port 7001", [](auto& host) { host.tunnel_port = 7001; });
  refuses("must differ", [](auto& host) { host.tunnel_port = 2049; });
  refuses("at most 200", [this](auto&) { options.client_networks.assign(201, "10.0.0.0/8"); });
  refuses("/29 or larger", [this](auto&) { options.subnets = {{"az-a", "10.0.1.0/30"}}; });
  refuses("overlaps", [this](auto&) {
    options.subnets = {{"az-a", "10.0.0.0/16"}, {"az-b", "10.0.2.0/24"}};
  });
  refuses("only one of each", [this](auto&) {
    options.subnets = {{"az-a", "10.0.1.0/24"}, {"az-a", "10.0.2.0/24"}};
  });
  refuses("is for mount targets", [this](auto& host) {
    host.address = "127.0.1.11";
    host.bind = "0.0.0.0";
    options.subnets = {{"az-a", "127.0.1.0/24"}};
  });
  refuses("add frontend to --roles", [this](auto& host) {
    options.hosts = 1;
    host.roles = {"metadata", "datanode", "control"};
  });
  refuses("add standard to --class", [this](auto& host) {
    options.hosts = 1;
    host.storage_classes = {"archive"};
  });
  refuses("is not empty", [this](auto& host) {
    host.disks = {Disk("used")};
    Disk("used/openefs/files");
  });
}

TEST_CASE_METHOD(FirstHostFixture,
                 "init plan: another cluster's root key is taken only on request") {
  const std::string cluster_id = Init()[0].config.cluster_id;
  for (const HostRole& role : Written())
    std::filesystem::remove(ConfigPath(root / "etc", role.name));
  CHECK_THAT(Refusal(), Contains("--keep-root-key"));
  options.keep_root_key = true;
  CHECK(Plan()[0].config.cluster_id != cluster_id);
  std::ofstream(Disk("data/datanode-disk1") + "/STORE") << "cluster=00ff\nnode=4\n";
  CHECK_THAT(Refusal(), Contains("holds a node's data"));
  options.hosts = 1;
  CHECK_THAT(Refusal(), Contains("nor a mirror on the data disks has the metadata"));
}

TEST_CASE_METHOD(FirstHostFixture, "init plan: a repetition completes what was interrupted") {
  options.host.disks = {Disk("one"), Disk("two")};
  options.lease_seconds = 30;
  const std::vector<HostRole> whole = Init();
  for (size_t i = GENERATE(1, 2, 3, 4, 5); i < whole.size(); ++i)
    std::filesystem::remove(ConfigPath(root / "etc", whole[i].name));
  options.lease_seconds = InitOptions().lease_seconds;  // the flag is left out
  options.host.address.clear();
  const std::vector<HostRole> again = Init();
  REQUIRE(again.size() == whole.size());
  for (size_t i = 0; i < whole.size(); ++i)
    CHECK(PrintRoleConfig(again[i].config) == PrintRoleConfig(whole[i].config));
}

TEST_CASE_METHOD(FirstHostFixture, "init plan: a repetition changes no role that is written") {
  HostRole metadata = Init()[0];
  options.host.given_flags = {"--lease-seconds", "--region", "--address"};
  std::string words = "differs";
  SECTION("the lease") { options.lease_seconds = 30; }
  SECTION("the region") { options.region = "elsewhere"; }
  SECTION("the address") { options.host.address = "127.0.0.12"; }
  SECTION("the zone") {
    options.host.az = "az-b";
    words = "in az-a already";
  }
  SECTION("a disk, once others may have joined") {
    metadata.config.joins = true;
    options.host.disks = {Disk("new")};
    words = "the cluster serves already";
  }
  SECTION("a host that has joined") {
    metadata.config.metadata_nodes.push_back({2, "az-b", "127.0.0.12:7001"});
    words = "part of a cluster already";
  }
  REQUIRE(WriteHostRole(options.host, &metadata).ok());
  CHECK_THAT(Refusal(), Contains(words));
}

TEST_CASE("init plan: the cluster is told the ranges that no control node publishes") {
  const std::vector<SubnetConfig> wanted = {
      {"az-a", "10.0.1.0/24"}, {"az-b", "10.0.2.0/24"}, {"az-c", "10.0.3.0/24"}};
  HostRole control_node;
  control_node.config.subnets = {wanted[0], wanted[1]};
  const control::Network network =
      control::MakeNetwork("id", "r", {{"az-a", "10.0.1.0/24"}, {"az-b", "10.9.2.0/24"}}, 2049);
  std::string zones;
  for (const auto& range : RangesToAdd(wanted, network, &control_node)) zones += range.zone + " ";
  CHECK(zones == "az-b az-c ");
  CHECK(RangesToAdd(wanted, network, nullptr).size() == 3);
}

}  // namespace
}  // namespace openefs
