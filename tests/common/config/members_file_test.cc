#include "common/config/members_file.h"

#include <catch2/catch.hpp>

#include "common/files.h"
#include "tests/common/temp_dir.h"

namespace openefs {

TEST_CASE("nodes that were heard of are there at the next start") {
  const TempDir dir;
  const std::string path = dir.path() + "/members";
  REQUIRE(
      RememberMembers(path, "ours", {{1, "az-a", "10.0.1.11:7001"}, {2, "az-b", "[fd00::2]:7001"}})
          .ok());
  std::vector<MetadataNodeConfig> nodes = {{1, "az-a", "10.9.9.9:7001"}};
  AddRememberedMembers(path, "ours", &nodes);
  REQUIRE(nodes.size() == 2);
  CHECK(nodes[0].address == "10.9.9.9:7001");  // the configuration knows better
  CHECK(nodes[1].id == 2);
  CHECK(nodes[1].az == "az-b");
  CHECK(nodes[1].address == "[fd00::2]:7001");
}

TEST_CASE("a remembered node replaces an older one at its address, but no newer one") {
  const TempDir dir;
  const std::string path = dir.path() + "/members";
  REQUIRE(RememberMembers(path, "ours", {{2, "az-b", "b:1"}, {4, "az-a", "a:1"}}).ok());
  std::vector<MetadataNodeConfig> nodes = {{1, "az-a", "a:1"}, {5, "az-b", "b:1"}};
  AddRememberedMembers(path, "ours", &nodes);
  REQUIRE(nodes.size() == 3);
  CHECK(nodes.front().id == 5);
  CHECK(nodes.back().id == 4);
}

TEST_CASE("the address of the highest generation counts, also if another node had it") {
  const TempDir dir;
  const std::string path = dir.path() + "/members";
  REQUIRE(
      RememberMembers(path, "ours", {{2, "b", "b:2", 7}, {3, "c", "c:2", 7}, {4, "d", "a:1", 7}})
          .ok());
  std::vector<MetadataNodeConfig> nodes = {{1, "a", "a:1"}, {2, "b", "b:1"}, {3, "c", "c:3", 8}};
  AddRememberedMembers(path, "ours", &nodes);
  REQUIRE(nodes.size() == 4);
  CHECK(nodes[1].address == "b:2");
  CHECK(nodes[2].address == "c:3");
  CHECK(nodes[3].generation == 7);
}

TEST_CASE("a host that has gone to another cluster forgets the members of the first") {
  const TempDir dir;
  const std::string path = dir.path() + "/members";
  REQUIRE(RememberMembers(path, "theirs", {{2, "az-a", "10.0.1.11:7001"}}).ok());
  std::vector<MetadataNodeConfig> nodes;
  AddRememberedMembers(path, "ours", &nodes);
  CHECK(nodes.empty());
  REQUIRE(WriteFileDurably(path, "2\taz-a\tx:1\n").ok());  // of an earlier build
  AddRememberedMembers(path, "ours", &nodes);
  CHECK(nodes.size() == 1);
}

TEST_CASE("a file of members that is missing or damaged adds nobody") {
  const TempDir dir;
  const std::string path = dir.path() + "/members";
  std::vector<MetadataNodeConfig> nodes;
  AddRememberedMembers(path, "ours", &nodes);
  CHECK(nodes.empty());
  REQUIRE(WriteFileDurably(path, "0\taz-a\tx:1\n1\taz-a\nx\taz-a\tx:1\n3\taz-a\tno-port\n\n").ok());
  AddRememberedMembers(path, "ours", &nodes);
  CHECK(nodes.empty());
}

}  // namespace openefs
