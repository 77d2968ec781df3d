#include "host/setup/earlier_host.h"

#include <catch2/catch.hpp>
#include <filesystem>

#include "common/crypto/root_key.h"
#include "datastore/node/data_node.h"
#include "host/setup/host_mirror.h"
#include "host/setup/root_key_file.h"
#include "metadata/service/metadata_service.h"
#include "replication/node/interface/transport.h"
#include "tests/host/setup/temp_host.h"

namespace openefs {
namespace {

// A single host that has kept its disks and its root key, but no configuration.
struct ReinstalledHost : TempHost {
  ReinstalledHost() {
    options.adopts = true;
    options.disks = {Directory("a"), Directory("b")};
    FormatDisk("a", 7, kCluster);
    FormatDisk("b", 3, kCluster);
    metadata::MetadataServiceOptions node;
    node.node_id = 1;
    node.directory = options.data_dir + "/metadata";
    node.cluster_id = kCluster;
    node.root_key = LoadRootKey(MakeRootKeyForRoles(options.config_dir).value()).value();
    node.voters = {1};
    const auto network = replication::MakeLocalNetwork();
    const auto transport = network->MakeTransport(1);
    REQUIRE(metadata::MakeMetadataService(node, transport.get(), SystemClock::Get())->Start().ok());
  }

  void FormatDisk(const std::string& disk, NodeId node, const std::string& cluster) const {
    std::filesystem::remove_all(root / disk + "/openefs");
    REQUIRE(datastore::OpenDataNode({node, options.az, root / disk + "/openefs", cluster}).ok());
  }

  absl::StatusOr<EarlierHost> Recognize() {
    REQUIRE(Plan().ok());
    return RecognizeDisks(options, &roles);
  }
};

TEST_CASE("earlier host: its disks keep their node ids, in whichever order they are named") {
  ReinstalledHost host;
  std::ranges::reverse(host.options.disks);
  const EarlierHost found = host.Recognize().value();
  CHECK(found.cluster_id == TempHost::kCluster);
  CHECK_FALSE(found.lacks_metadata);
  CHECK(host.Config("datanode-disk1").node_id == 3);
  CHECK(host.Config("datanode-disk2").node_id == 7);
}

TEST_CASE("earlier host: it is not taken up with a part that is missing or foreign") {
  ReinstalledHost host;
  const std::string key = RootKeyPath(host.options.config_dir);
  std::string cause;
  SECTION("a disk is not mounted") {
    std::filesystem::remove_all(host.root / "b/openefs");
    cause = "holds no data node";
  }
  SECTION("a disk is another cluster's") {
    host.FormatDisk("b", 3, "another-cluster!");
    cause = "of another cluster";
  }
  SECTION("the metadata is gone, and has no mirror") {
    std::filesystem::remove_all(host.root / "data/metadata");
    cause = "nor a mirror";
  }
  SECTION("the root key is gone") {
    std::filesystem::remove(key);
    cause = "need its root key";
  }
  SECTION("the root key is another") {
    std::filesystem::remove(key);
    REQUIRE(MakeRootKey(key).ok());
    cause = "root key";
  }
  CHECK_THAT(host.Recognize().status().ToString(), Catch::Contains(cause));
}

TEST_CASE("earlier host: the mirror goes to a disk that holds a node, and leaves one if asked") {
  ReinstalledHost host;
  REQUIRE(host.Plan().ok());
  const std::string first = MirrorDirectoryOn(host.Config("datanode-disk1"));
  const std::string second = MirrorDirectoryOn(host.Config("datanode-disk2"));
  CHECK(ChooseMirrorDirectory(host.roles) == first);
  CHECK(ChooseMirrorDirectory(host.roles, /*avoided=*/first) == second);
  std::filesystem::remove_all(host.root / "a/openefs");
  CHECK(ChooseMirrorDirectory(host.roles) == second);
}

}  // namespace
}  // namespace openefs
