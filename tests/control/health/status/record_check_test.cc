#include "control/health/status/record_check.h"

#include <catch2/catch.hpp>

#include "proto/efs_keys.h"
#include "tests/control/api/efs/efs_fixture.h"

namespace openefs::control {
namespace {

constexpr char kZone1[] = "subnet-00000000000000001";

// A file system with everything that one can have, and an address that rests.
struct Furnished : EfsFixture {
  Furnished() {
    id = CreateFileSystem("one");
    access_point = CreateAccessPoint(id, "ap");
    Ok("DeleteMountTarget", {{"MountTargetId", CreateMountTarget(id, kZone1)}}, 204);
    mount_target = CreateMountTarget(id, kZone1);
    Ok("CreateMountTarget",
       {{"FileSystemId", id}, {"SubnetId", kZone1}, {"AccessPointId", access_point}});
  }

  std::vector<std::string> Problems() {
    const auto check = CheckRecords(records);
    REQUIRE(check.ok());
    return check->problems;
  }

  std::string id;
  std::string access_point;
  std::string mount_target;
};

TEST_CASE("what the API leaves behind agrees") {
  Furnished efs;
  CHECK(efs.Problems().empty());
  CHECK(efs.Count("") > 10);
}

TEST_CASE("each record that is missing, left over or wrong is named") {
  Furnished efs;
  metadata::RecordChange change;
  std::string named;
  SECTION("a token") { named = efs_keys::CreationToken(efs.kAccount, "one"); }
  SECTION("a client's token") { named = efs_keys::ClientToken(efs.kAccount, "ap"); }
  SECTION("a place") { named = efs_keys::MountTargetIn(efs.id, "", "az-1"); }
  SECTION("a place of an access point") {
    named = efs_keys::MountTargetIn(efs.id, efs.access_point, "az-1");
  }
  SECTION("an access point's place") { named = efs_keys::AccessPointOf(efs.id, efs.access_point); }
  SECTION("a count") { named = efs_keys::FileSystemCount(efs.kAccount); }
  REQUIRE(efs.Exists(named));
  REQUIRE(*efs.records.Change(change.Remove(named)));
  const std::vector<std::string> problems = efs.Problems();
  REQUIRE(problems.size() == 1);
  CHECK_THAT(problems[0], Catch::StartsWith(named + " is missing"));
}

TEST_CASE("what nothing refers to any more is left over") {
  Furnished efs;
  const std::string key = efs_keys::MountTarget(efs.kAccount, efs.mount_target);
  REQUIRE(*efs.records.Change(metadata::RecordChange().Remove(key)));
  const std::vector<std::string> problems = efs.Problems();
  REQUIRE(problems.size() == 3);  // address, place and count
  CHECK_THAT(problems[0], Catch::StartsWith("address/"));
  CHECK_THAT(problems[1], Catch::Contains("counts 2 mount targets; there are 1"));
  CHECK_THAT(problems[2], Catch::StartsWith("mount-target-of/"));
}

}  // namespace
}  // namespace openefs::control
