#include "host/setup/host_roles.h"

#include <catch2/catch.hpp>
#include <filesystem>

#include "common/files.h"
#include "host/setup/data_directories.h"
#include "tests/host/setup/temp_host.h"

namespace openefs {
namespace {

TEST_CASE("host roles: a new node takes no directory that holds anything") {
  TempHost host;
  host.options.disks = {host.Directory("disk")};
  const std::string directory = host.Directory(GENERATE("disk/openefs", "data/metadata"));
  const bool holds_node = GENERATE(false, true);
  REQUIRE(WriteFileDurably(directory + (holds_node ? "/STORE" : "/photo"), "x").ok());

  CHECK_THAT(host.Plan().ToString(), Catch::Contains(directory + " is not empty"));
  host.roles.clear();
  host.options.adopts = true;
  CHECK(host.Plan().ok() == holds_node);
}

TEST_CASE("host roles: a disk that is named twice, or by a link, gets one data node") {
  TempHost host;
  const std::string disk = host.Directory("disk");
  std::filesystem::create_directory_symlink(disk, host.root / "link");
  host.options.disks = {disk, disk + "/", host.root / "link"};
  host.options.roles = {"datanode"};
  REQUIRE(host.Plan().ok());
  CHECK(host.roles.size() == 1);
}

TEST_CASE("host roles: a new disk gets a free name and port, and the others keep theirs") {
  TempHost host;
  host.options.disks = {host.Directory("a"), host.Directory("b")};
  REQUIRE(host.Plan().ok());
  host.Write();
  std::filesystem::remove(ConfigPath(host.options.config_dir, "datanode-disk1"));
  host.roles = ReadHostRoles(host.options.config_dir).value();

  host.options.disks = {host.Directory("b"), host.Directory("c"), host.Directory("d")};
  REQUIRE(host.Plan().ok());
  CHECK(host.Config("datanode-disk2").data_dir == host.Directory("b") + "/openefs");
  CHECK(host.Config("datanode-disk1").data_dir == host.Directory("c") + "/openefs");
  CHECK(host.Config("datanode-disk1").calls_listen == "127.0.0.1:7002");
  CHECK(host.Config("datanode-disk2").calls_listen == "127.0.0.1:7003");
  CHECK(host.Config("datanode-disk3").calls_listen == "127.0.0.1:7004");
}

TEST_CASE(
    "host roles: a missing disk, an index in a node's directory and another zone are refused") {
  TempHost host;
  host.options.disks = {host.root / "disk"};
  CHECK_THAT(host.Plan().ToString(), Catch::Contains("mount the disk first"));
  host.options.index_disk = host.Directory("disk/openefs");
  CHECK_THAT(host.Plan().ToString(), Catch::Contains("lies in"));
  host.options.index_disk.clear();
  REQUIRE(host.Plan().ok());
  host.options.az = "az-b";
  CHECK_THAT(host.Plan().ToString(), Catch::Contains("is in az-a already"));
}

TEST_CASE("host roles: they are read back in the order of their start, each with its unit") {
  TempHost host;
  REQUIRE(host.Plan().ok());
  host.Write();
  const std::vector<HostRole> read = ReadHostRoles(host.options.config_dir).value();
  std::vector<std::string> units;
  for (const HostRole& role : read) units.push_back(role.Unit());
  CHECK(units == std::vector<std::string>{"openefs-metadata", "openefs-datanode@disk1",
                                          "openefs-control", "openefs-frontend"});
}

TEST_CASE("host roles: a damaged file fails the reading, but hides no disk from the mirror") {
  TempHost host;
  host.options.disks = {host.Directory("a"), host.Directory("b"), host.Directory("c")};
  REQUIRE(host.Plan().ok());
  host.Write();
  host.roles = ReadHostRoles(host.options.config_dir).value();
  HostRole foreign = *std::ranges::find(host.roles, "datanode-disk3", &HostRole::name);
  foreign.config.cluster_id = "another-cluster!";
  REQUIRE(WriteHostRole(host.options, &foreign).ok());
  REQUIRE(WriteFileDurably(ConfigPath(host.options.config_dir, "datanode-disk1"), "{").ok());

  CHECK_FALSE(ReadHostRoles(host.options.config_dir).ok());
  CHECK(DataDirectoriesBeside(host.Config("metadata")) ==
        std::vector{host.Directory("b") + "/openefs"});
}

}  // namespace
}  // namespace openefs
