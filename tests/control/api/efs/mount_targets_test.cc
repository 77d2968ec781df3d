// Mount targets: one address in each zone.
#include <catch2/catch.hpp>
#include <set>

#include "absl/strings/str_cat.h"
#include "proto/efs_keys.h"
#include "tests/control/api/efs/efs_fixture.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

constexpr char kZone1[] = "subnet-00000000000000001";
constexpr char kZone2[] = "subnet-00000000000000002";
constexpr char kTinyZone[] = "subnet-00000000000000003";  // room for three

json::object In(const std::string& file_system, const char* subnet) {
  return {{"FileSystemId", file_system}, {"SubnetId", subnet}};
}

json::object At(const std::string& file_system, const char* subnet, const char* address) {
  json::object members = In(file_system, subnet);
  members["IpAddress"] = address;
  return members;
}

json::array List(EfsFixture& efs, const json::object& members) {
  return efs.Ok("DescribeMountTargets", members).at("MountTargets").as_array();
}

}  // namespace

TEST_CASE("CreateMountTarget takes an address of the subnet and tells where it is") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const json::object made = efs.Ok("CreateMountTarget", In(id, kZone1));
  CHECK(TextOf(made, "FileSystemId") == id);
  CHECK(TextOf(made, "LifeCycleState") == "creating");
  CHECK(TextOf(made, "AvailabilityZoneName") == "az-1");
  CHECK(TextOf(made, "AvailabilityZoneId") == "use1-az1");
  CHECK(TextOf(made, "VpcId") == efs.network.vpc);
  CHECK(TextOf(made, "SubnetId") == kZone1);
  CHECK(TextOf(made, "NetworkInterfaceId").size() == 4 + 17);
  CHECK_THAT(TextOf(made, "IpAddress"), Catch::StartsWith("127.1."));
  CHECK(efs.Exists(efs_keys::Address(TextOf(made, "IpAddress"))));
  CHECK(efs.FileSystem(id).mount_targets() == 1);
}

TEST_CASE("a zone has one mount target of a file system") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  efs.CreateMountTarget(id, kZone1);
  const ApiError error = efs.Error("CreateMountTarget", In(id, kZone1));
  CHECK(error.status == 409);
  CHECK(error.code == "MountTargetConflict");
  efs.CreateMountTarget(id, kZone2);
  efs.CreateMountTarget(efs.CreateFileSystem("two"), kZone1);
}

TEST_CASE("two who create a mount target in a zone at once get one") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  efs.cluster.before_change = [&] { efs.CreateMountTarget(id, kZone1); };
  CHECK(efs.ErrorCode("CreateMountTarget", In(id, kZone1)) == "MountTargetConflict");
  CHECK(efs.FileSystem(id).mount_targets() == 1);
}

TEST_CASE("two who create mount targets in different zones at once are both counted") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  efs.cluster.before_change = [&] { efs.CreateMountTarget(id, kZone1); };
  efs.CreateMountTarget(id, kZone2);
  CHECK(efs.FileSystem(id).mount_targets() == 2);
}

TEST_CASE("an address can be asked for if it is free and nobody else's") {
  EfsFixture efs;
  const std::string one = efs.CreateFileSystem("one");
  const std::string two = efs.CreateFileSystem("two");
  const json::object made = efs.Ok("CreateMountTarget", At(one, kZone1, "127.1.7.9"));
  CHECK(TextOf(made, "IpAddress") == "127.1.7.9");
  const ApiError taken = efs.Error("CreateMountTarget", At(two, kZone1, "127.1.7.9"));
  CHECK(taken.status == 409);
  CHECK(taken.code == "IpAddressInUse");
  // Of another subnet, of front-ends, and what only looks like an address.
  for (const char* address : {"127.2.7.9", "127.1.0.1", "127.1.255.255", "127.1.900.1"}) {
    CHECK(efs.ErrorCode("CreateMountTarget", At(two, kZone1, address)) == "BadRequest");
  }
  // AWS would accept it, so the error says which addresses are usable here.
  CHECK_THAT(efs.Error("CreateMountTarget", At(two, kZone1, "127.1.0.200")).message,
             Catch::Contains("from 127.1.1.0 to 127.1.255.254"));
}

TEST_CASE("two who take the last address at once do not share it") {
  EfsFixture efs;
  const std::string one = efs.CreateFileSystem("one");
  const std::string two = efs.CreateFileSystem("two");
  efs.CreateMountTarget(efs.CreateFileSystem("a"), kTinyZone);
  efs.CreateMountTarget(efs.CreateFileSystem("b"), kTinyZone);
  efs.cluster.before_change = [&] { efs.CreateMountTarget(one, kTinyZone); };
  const ApiError error = efs.Error("CreateMountTarget", In(two, kTinyZone));
  CHECK(error.status == 409);
  CHECK(error.code == "NoFreeAddressesInSubnet");
  CHECK(efs.Count(efs_keys::Addresses()) == 3);
}

TEST_CASE("CreateMountTarget names what does not exist or is not offered") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  CHECK(efs.ErrorCode("CreateMountTarget", In("fs-0123456789abcdef0", kZone1)) ==
        "FileSystemNotFound");
  CHECK(efs.ErrorCode("CreateMountTarget", In(id, "subnet-0123456789abcdef0")) == "SubnetNotFound");
  json::object ipv6 = In(id, kZone1);
  ipv6["IpAddressType"] = "DUAL_STACK";
  CHECK(efs.ErrorCode("CreateMountTarget", ipv6) == "BadRequest");
  const auto young = efs.Ok("CreateFileSystem", {{"CreationToken", "two"}}, 201);
  CHECK(efs.ErrorCode("CreateMountTarget", In(TextOf(young, "FileSystemId"), kZone1)) ==
        "IncorrectFileSystemLifeCycleState");
}

TEST_CASE("DescribeMountTargets goes by one of three ids") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const std::string first = efs.CreateMountTarget(id, kZone1);
  efs.CreateMountTarget(id, kZone2);
  efs.CreateMountTarget(efs.CreateFileSystem("two"), kZone1);
  const std::string access_point = efs.CreateAccessPoint(id, "ap");
  CHECK(List(efs, {{"FileSystemId", id}}).size() == 2);
  CHECK(List(efs, {{"AccessPointId", access_point}}).size() == 2);
  CHECK(List(efs, {{"MountTargetId", first}}).size() == 1);
  CHECK(efs.ErrorCode("DescribeMountTargets", {}) == "BadRequest");
  CHECK(efs.ErrorCode("DescribeMountTargets", {{"FileSystemId", id}, {"MountTargetId", first}}) ==
        "BadRequest");
  CHECK(efs.ErrorCode("DescribeMountTargets", {{"FileSystemId", "fs-0123456789abcdef0"}}) ==
        "FileSystemNotFound");
  CHECK(efs.ErrorCode("DescribeMountTargets", {{"MountTargetId", "fsmt-0123456789abcdef0"}}) ==
        "MountTargetNotFound");
  CHECK(efs.ErrorCode("DescribeMountTargets", {{"AccessPointId", "fsap-0123456789abcdef0"}}) ==
        "AccessPointNotFound");
}

TEST_CASE("mount targets are listed page by page") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  efs.CreateMountTarget(id, kZone1);
  efs.CreateMountTarget(id, kZone2);
  const json::object first =
      efs.Ok("DescribeMountTargets", {{"FileSystemId", id}, {"MaxItems", 1}});
  CHECK(first.at("MountTargets").as_array().size() == 1);
  const json::object second =
      efs.Ok("DescribeMountTargets", {{"FileSystemId", id}, {"Marker", first.at("NextMarker")}});
  CHECK(second.at("MountTargets").as_array().size() == 1);
  CHECK(second.at("Marker") == first.at("NextMarker"));
  CHECK_FALSE(second.contains("NextMarker"));
  CHECK(first.at("MountTargets") != second.at("MountTargets"));
}

TEST_CASE("nothing is left of a mount target that is deleted") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const std::string mount_target = efs.CreateMountTarget(id, kZone1);
  efs.Ok("DeleteMountTarget", {{"MountTargetId", mount_target}}, 204);
  CHECK(efs.FileSystem(id).mount_targets() == 0);
  CHECK(efs.Count("mount-target/") + efs.Count("mount-target-of/") == 0);
  CHECK(efs.Count("resting-address/") ==
        1);  // control/file_systems/provisioning/release_addresses.cc does the rest
  const ApiError error = efs.Error("DeleteMountTarget", {{"MountTargetId", mount_target}});
  CHECK(error.status == 404);
  CHECK(error.code == "MountTargetNotFound");
}

TEST_CASE("an address that rests is given away last, and is not served yet") {
  EfsFixture efs;
  const std::string one = efs.CreateFileSystem("one");
  efs.CreateMountTarget(efs.CreateFileSystem("a"), kTinyZone);
  efs.CreateMountTarget(efs.CreateFileSystem("b"), kTinyZone);
  const json::object first = efs.Ok("CreateMountTarget", In(one, kTinyZone));
  efs.Ok("DeleteMountTarget", {{"MountTargetId", first.at("MountTargetId")}}, 204);
  const auto rests = [&](const json::object& made) {
    pb::EfsMountTarget target;
    const auto record =
        efs.records.Read(efs_keys::MountTarget(efs.kAccount, TextOf(made, "MountTargetId")));
    REQUIRE(target.ParseFromString(record->value));
    return target.address_rests();
  };
  CHECK_FALSE(rests(efs.Ok("CreateMountTarget", In(one, kZone1))));
  json::object members = In(one, kTinyZone);
  if (GENERATE(false, true)) members["IpAddress"] = first.at("IpAddress");
  const json::object second = efs.Ok("CreateMountTarget", members);
  CHECK(TextOf(second, "IpAddress") == TextOf(first, "IpAddress"));
  CHECK(TextOf(second, "LifeCycleState") == "creating");
  CHECK(rests(second));
  CHECK(efs.ErrorCode("CreateMountTarget", In(efs.CreateFileSystem("two"), kTinyZone)) ==
        "NoFreeAddressesInSubnet");
}

TEST_CASE("all that wait for the last addresses of a subnet get them, though others are faster") {
  EfsFixture efs;
  std::vector<std::string> ids;
  for (const char* token : {"a", "b", "c"}) ids.push_back(efs.CreateFileSystem(token));
  for (const std::string& id : ids) {
    efs.Ok("DeleteMountTarget", {{"MountTargetId", efs.CreateMountTarget(id, kTinyZone)}}, 204);
  }
  efs.cluster.before_change = [&] {
    efs.CreateMountTarget(ids[0], kTinyZone);
    efs.CreateMountTarget(ids[1], kTinyZone);
  };
  efs.CreateMountTarget(ids[2], kTinyZone);
  CHECK(efs.Count("mount-target/") == 3);
}

TEST_CASE("an access point has mount targets of its own, behind those of its file system") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const std::string access_point = efs.CreateAccessPoint(id, "ap");
  json::object members = In(id, kZone1);
  members["AccessPointId"] = access_point;
  const json::object made = efs.Ok("CreateMountTarget", members);
  CHECK(TextOf(made, "AccessPointId") == access_point);
  CHECK(efs.ErrorCode("CreateMountTarget", members) == "MountTargetConflict");
  efs.CreateMountTarget(id, kZone1);
  efs.CreateMountTarget(id, kZone2);
  CHECK(List(efs, {{"FileSystemId", id}}).size() == 2);
  CHECK(List(efs, {{"AccessPointId", access_point}}).size() == 2);
  const json::array all = List(efs, {{"FileSystemId", id}, {"WithAccessPoints", true}});
  REQUIRE(all.size() == 3);
  CHECK_FALSE(all[0].as_object().contains("AccessPointId"));
  CHECK(all[2] == json::value(made));

  members["AccessPointId"] = efs.CreateAccessPoint(efs.CreateFileSystem("two"), "other");
  CHECK(efs.ErrorCode("CreateMountTarget", members) == "AccessPointNotFound");
  CHECK(efs.ErrorCode("DeleteAccessPoint", {{"AccessPointId", access_point}}) == "BadRequest");
  efs.Ok("DeleteMountTarget", {{"MountTargetId", made.at("MountTargetId")}}, 204);
  efs.Ok("DeleteAccessPoint", {{"AccessPointId", access_point}}, 204);
  CHECK(efs.FileSystem(id).mount_targets() == 2);
}

TEST_CASE("two who delete a mount target at once count it once") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const std::string mount_target = efs.CreateMountTarget(id, kZone1);
  efs.CreateMountTarget(id, kZone2);
  const json::object members = {{"MountTargetId", mount_target}};
  efs.cluster.before_change = [&] {
    efs.Ok("DeleteMountTarget", members, 204);
    efs.CreateMountTarget(id, kZone1);  // so that the change of the slower one is another
  };
  efs.Ok("DeleteMountTarget", members, 204);
  CHECK(efs.FileSystem(id).mount_targets() == 2);
}

TEST_CASE("a mount target without security groups has the account's default one") {
  EfsFixture efs;
  const std::string mount_target = efs.CreateMountTarget(efs.CreateFileSystem("one"), kZone1);
  const json::object answer =
      efs.Ok("DescribeMountTargetSecurityGroups", {{"MountTargetId", mount_target}});
  CHECK(answer.at("SecurityGroups") == json::array{"sg-00000123456789012"});
  pb::EfsSecurityGroup group;
  const auto record =
      efs.records.Read(efs_keys::SecurityGroup(efs.kAccount, "sg-00000123456789012"));
  REQUIRE(group.ParseFromString(record->value));
  CHECK(group.name() == "default");
  CHECK(group.ingress(0).cidrs(0) == "0.0.0.0/0");
}

TEST_CASE("security groups of a mount target exist, and are few") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  json::object members = In(id, kZone1);
  members["SecurityGroups"] = json::array{"sg-0123456789abcdef0"};
  CHECK(efs.ErrorCode("CreateMountTarget", members) == "SecurityGroupNotFound");
  const std::string mount_target = efs.CreateMountTarget(id, kZone1);
  json::array many;
  for (int i = 0; i < 6; ++i) many.push_back(json::string(absl::StrCat("sg-0123456789abcdef", i)));
  CHECK(efs.ErrorCode("ModifyMountTargetSecurityGroups",
                      {{"MountTargetId", mount_target}, {"SecurityGroups", many}}) ==
        "SecurityGroupLimitExceeded");
  efs.Ok("ModifyMountTargetSecurityGroups",
         {{"MountTargetId", mount_target}, {"SecurityGroups", {"sg-00000123456789012"}}}, 204);
  for (const char* action :
       {"ModifyMountTargetSecurityGroups", "DescribeMountTargetSecurityGroups"}) {
    CHECK(efs.ErrorCode(action, {{"MountTargetId", "fsmt-0123456789abcdef0"}}) ==
          "MountTargetNotFound");
  }
}

}  // namespace openefs::control
