#include <catch2/catch.hpp>

#include "control/cluster/placement/placement_plan.h"
#include "control/core/records/draft.h"
#include "control/file_systems/provisioning/first_file_system.h"
#include "control/file_systems/provisioning/jobs.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"
#include "tests/control/support/job_on_groups.h"

namespace openefs::control {
namespace {

RootKeyPtr MakeKey() {
  return std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'r'));
}

struct Beginning : JobOnGroups {
  Beginning() : JobOnGroups(MakeBeginClusterJob(MakeKey(), nullptr, SystemRandom::Get())) {}

  void Join(uint32_t id, const std::string& zone, const std::string& host) {
    pb::Operation join;
    pb::DataNode* node = join.mutable_register_data_node()->mutable_node();
    join.mutable_register_data_node()->set_cluster_id(std::string(16, 'c'));
    node->set_node_id(id);
    node->set_az(zone);
    node->set_host(host);
    node->set_address(host + ":7002");
    node->set_store_id(std::string(15, 's') + static_cast<char>('a' + id));
    REQUIRE(groups.system.Run({join}).error() == pb::FS_OK);
  }
  size_t FileSystems() { return records.List("file-system/", "", 1'000)->records.size(); }
};

}  // namespace

TEST_CASE("a cluster begins when the hosts are there that it waits for") {
  Beginning fixture;
  REQUIRE(AwaitHosts(fixture.records, 3).ok());
  fixture.Join(1, "az-a", "one");
  fixture.Join(2, "az-a", "one");
  fixture.Join(3, "az-b", "two");
  REQUIRE(fixture.Run().ok());
  CHECK(fixture.FileSystems() == 0);
  fixture.Join(4, "az-b", "three");  // enough hosts, but of two zones
  REQUIRE(fixture.Run().ok());
  CHECK(MissingHosts(fixture.groups.State()->map(), 3) == "1 more host, in 1 new zone");
  CHECK(fixture.FileSystems() == 0);

  fixture.Join(5, "az-c", "four");
  REQUIRE(fixture.Run().ok());
  const auto state = fixture.groups.State();
  CHECK(state->map().placement_groups_size() == kPlacementGroups);
  REQUIRE(fixture.FileSystems() == 1);
  pb::EfsFileSystem first;
  REQUIRE(first.ParseFromString(fixture.records.List("file-system/", "", 1)->records[0].value));
  CHECK(first.data_keys_size() == 1);
  CHECK(fixture.records.Read(efs_keys::FirstFileSystem())->value == first.id());

  SECTION("and never again, whatever becomes of that file system") {
    CHECK(*AwaitedHosts(fixture.records) == 0);
    CHECK(*fixture.Run() == RoundEnd::kIdle);
    REQUIRE(AwaitHosts(fixture.records, 3).ok());
    CHECK(*fixture.Run() == RoundEnd::kIdle);
  }
}

TEST_CASE("a beginning that was interrupted is carried on") {
  for (int calls = 1; calls < 40; ++calls) {
    Beginning fixture;
    REQUIRE(AwaitHosts(fixture.records, 3).ok());
    for (uint32_t id = 1; id <= 3; ++id) {
      fixture.Join(id, std::string("az-") + static_cast<char>('a' + id), std::to_string(id));
    }
    fixture.groups.calls_left = calls;
    const bool whole = fixture.Run().ok();
    fixture.groups.calls_left = -1;
    REQUIRE(fixture.Run().ok());
    CHECK(fixture.FileSystems() == 1);
    CHECK(fixture.groups.State()->map().placement_groups_size() == kPlacementGroups);
    CHECK(*AwaitedHosts(fixture.records) == 0);
    if (whole) return;
  }
  FAIL("it takes more calls than expected");
}

TEST_CASE("a cluster of one host begins at once, also after it has waited for three") {
  Beginning fixture;
  fixture.Join(1, "az-a", "one");
  fixture.Join(2, "az-a", "one");
  if (GENERATE(false, true)) REQUIRE(AwaitHosts(fixture.records, 3).ok());
  REQUIRE(AwaitHosts(fixture.records, 1).ok());
  fixture.groups.calls_left = GENERATE(-1, 3, 6);
  fixture.Run().IgnoreError();
  fixture.groups.calls_left = -1;
  REQUIRE(fixture.Run().ok());
  CHECK(fixture.FileSystems() == 1);
  const auto state = fixture.groups.State();
  CHECK(std::ranges::count(state->map().placement_groups(), 2,
                           &pb::PlacementGroup::node_ids_size) == kPlacementGroups);
}

TEST_CASE("a cluster that waits for nobody is left alone") {
  Beginning fixture;
  for (uint32_t id = 1; id <= 3; ++id) {
    fixture.Join(id, std::string("az-") + static_cast<char>('a' + id), std::to_string(id));
  }
  CHECK(*fixture.Run() == RoundEnd::kIdle);
  CHECK(fixture.groups.State()->map().placement_groups_size() == 0);
}

}  // namespace openefs::control
