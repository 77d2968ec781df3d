// File systems from their creation to their end, as clients see them.
#include <catch2/catch.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/config/api_limits.h"
#include "control/core/records/draft.h"
#include "proto/efs_keys.h"
#include "tests/control/api/efs/efs_fixture.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

json::object Describe(EfsFixture& efs, const json::object& members) {
  const json::object answer = efs.Ok("DescribeFileSystems", members);
  REQUIRE(answer.at("FileSystems").as_array().size() == 1);
  return answer.at("FileSystems").as_array()[0].as_object();
}

}  // namespace

TEST_CASE("CreateFileSystem gives the description of what is being created") {
  EfsFixture efs;
  const json::object made =
      efs.Ok("CreateFileSystem",
             {{"CreationToken", "one"},
              {"Encrypted", false},
              {"ThroughputMode", "bursting"},
              {"Tags", {{{"Key", "Name"}, {"Value", "home"}}, {{"Key", "a"}, {"Value", ""}}}}},
             201);
  const std::string id = TextOf(made, "FileSystemId");
  CHECK(id.size() == 3 + 17);
  CHECK(TextOf(made, "FileSystemArn") ==
        "arn:aws:elasticfilesystem:us-east-1:123456789012:file-system/" + id);
  CHECK(TextOf(made, "OwnerId") == "123456789012");
  CHECK(TextOf(made, "CreationToken") == "one");
  CHECK(TextOf(made, "LifeCycleState") == "creating");
  CHECK(TextOf(made, "PerformanceMode") == "generalPurpose");
  CHECK(TextOf(made, "ThroughputMode") == "bursting");
  CHECK(TextOf(made, "Name") == "home");
  CHECK(made.at("CreationTime").as_int64() == 1'700'000'000);
  CHECK(made.at("Encrypted") == false);
  CHECK(made.at("NumberOfMountTargets") == 0);
  CHECK(made.at("Tags").as_array().size() == 2);
  CHECK(made.at("SizeInBytes").as_object().at("Value") == 0);
  CHECK(made.at("FileSystemProtection").as_object().at("ReplicationOverwriteProtection") ==
        "ENABLED");
}

TEST_CASE("a creation token that was used names the file system that it made") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const ApiError error = efs.Error("CreateFileSystem", {{"CreationToken", "one"}});
  CHECK(error.status == 409);
  CHECK(error.code == "FileSystemAlreadyExists");
  CHECK(error.fields.at("FileSystemId") == id);
  efs.CreateFileSystem("two");
}

TEST_CASE("what file systems do not have here is refused by name") {
  struct Refused {
    json::object members;
    const char* code;
    const char* names;
  };
  const Refused refused[] = {
      {{{"PerformanceMode", "maxIO"}, {"ThroughputMode", "elastic"}},
       "BadRequest",
       "PerformanceMode"},
      {{{"Encrypted", true}}, "BadRequest", "Encrypted"},
      {{{"KmsKeyId", "alias/a"}}, "BadRequest", "KmsKeyId"},
      {{{"ThroughputMode", "provisioned"}}, "BadRequest", "ThroughputMode"},
      {{{"ProvisionedThroughputInMibps", 5.5}}, "BadRequest", "ProvisionedThroughputInMibps"},
      {{{"AvailabilityZoneName", "az-9"}}, "UnsupportedAvailabilityZone", "AvailabilityZoneName"},
      {{{"Backup", true}}, "BadRequest", "Backup"},
  };
  EfsFixture efs;
  for (Refused one : refused) {
    one.members["CreationToken"] = "t";
    const ApiError error = efs.Error("CreateFileSystem", one.members);
    CHECK(error.status == 400);
    CHECK(error.code == one.code);
    CHECK_THAT(error.message, Catch::Contains(one.names));
  }
  CHECK(efs.Count("file-system/") == 0);
}

TEST_CASE("an account has as many file systems as its limit says") {
  EfsFixture efs;
  efs.limits.file_systems = 2;
  efs.CreateFileSystem("one");
  efs.CreateFileSystem("two");
  const ApiError error = efs.Error("CreateFileSystem", {{"CreationToken", "three"}});
  CHECK(error.status == 403);
  CHECK(error.code == "FileSystemLimitExceeded");
}

TEST_CASE("a cluster has room for a number of file systems, whoever they belong to") {
  EfsFixture efs;
  efs.limits.file_systems = 20'000;
  const std::string mine = efs.CreateFileSystem("mine");
  const auto set_count = [&efs](const std::string& key, uint32_t count) {
    REQUIRE(Decide(efs.records, [&](Draft& draft) {
              draft.PutText(key, std::to_string(count));
              return true;
            }).ok());
  };
  SECTION("as it is counted") { set_count(efs_keys::AllFileSystemsCount(), kMaxFileSystems - 1); }
  SECTION("as earlier builds have counted") {
    set_count(efs_keys::FileSystemCount("999999999999"), kMaxFileSystems - 2);
    REQUIRE(Decide(efs.records, [&](Draft& draft) {
              draft.Remove(efs_keys::AllFileSystemsCount());
              return true;
            }).ok());
  }
  efs.cluster.before_change = [&] {  // somebody else takes the last place
    const std::string me = std::exchange(efs.caller.account, "888888888888");
    efs.Ok("CreateFileSystem", {{"CreationToken", "faster"}}, 201);
    efs.caller.account = me;
  };
  const ApiError error = efs.Error("CreateFileSystem", {{"CreationToken", "slower"}});
  CHECK(error.status == 403);
  CHECK(error.code == "FileSystemLimitExceeded");
  CHECK_THAT(error.message, Catch::Contains("cluster"));
  CHECK(efs.Count("file-system/") == 2);
}

TEST_CASE("shards count among the file systems of the cluster") {
  EfsFixture efs;
  for (int left = kMaxFileSystems; left > 0;) {
    const int shards = static_cast<int>(std::bit_floor<uint32_t>(std::min(left, 1024)));
    const json::object tag{{"Key", "openefs:shards"}, {"Value", std::to_string(shards)}};
    efs.Ok("CreateFileSystem",
           {{"CreationToken", std::to_string(left)},
            {"PerformanceMode", "maxIO"},
            {"Tags", json::array{tag}}},
           201);
    left -= shards;
  }
  CHECK(efs.ErrorCode("CreateFileSystem", {{"CreationToken", "t"}}) == "FileSystemLimitExceeded");
}

TEST_CASE("two who create at once do not pass the limit") {
  EfsFixture efs;
  efs.limits.file_systems = 1;
  efs.cluster.before_change = [&] { efs.CreateFileSystem("faster"); };
  CHECK(efs.ErrorCode("CreateFileSystem", {{"CreationToken", "slower"}}) ==
        "FileSystemLimitExceeded");
  CHECK(efs.Count("file-system/") == 1);
}

TEST_CASE("two who create with one token get one file system") {
  EfsFixture efs;
  std::string id;
  efs.cluster.before_change = [&] { id = efs.CreateFileSystem("same"); };
  const ApiError error = efs.Error("CreateFileSystem", {{"CreationToken", "same"}});
  CHECK(error.code == "FileSystemAlreadyExists");
  CHECK(error.fields.at("FileSystemId") == id);
  CHECK(efs.Count("file-system/") == 1);
}

TEST_CASE("a creation whose answer got lost between nodes has succeeded") {
  EfsFixture efs;
  efs.cluster.answer_lost = [&] {  // a job has gone on with what it found
    const auto page = efs.records.List("file-system/", "", 1);
    pb::EfsFileSystem file_system;
    REQUIRE(file_system.ParseFromString(page->records.at(0).value));
    file_system.set_state(pb::EFS_AVAILABLE);
    efs.Put(file_system);
  };
  const json::object made = efs.Ok("CreateFileSystem", {{"CreationToken", "one"}}, 201);
  CHECK(efs.FileSystem(TextOf(made, "FileSystemId")).state() == pb::EFS_AVAILABLE);
  CHECK(efs.Count("file-system/") == 1);
}

TEST_CASE("DescribeFileSystems finds one by its id, its ARN or its token") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  efs.CreateFileSystem("two");
  const std::string arn = "arn:aws:elasticfilesystem:us-east-1:123456789012:file-system/" + id;
  CHECK(TextOf(Describe(efs, {{"FileSystemId", id}}), "CreationToken") == "one");
  CHECK(TextOf(Describe(efs, {{"FileSystemId", arn}}), "CreationToken") == "one");
  CHECK(TextOf(Describe(efs, {{"CreationToken", "one"}}), "FileSystemId") == id);
  CHECK(TextOf(Describe(efs, {{"CreationToken", "one"}, {"FileSystemId", id}}), "FileSystemId") ==
        id);
  CHECK(efs.ErrorCode("DescribeFileSystems", {{"CreationToken", "two"}, {"FileSystemId", id}}) ==
        "FileSystemNotFound");
  CHECK(efs.Ok("DescribeFileSystems", {{"CreationToken", "none"}})
            .at("FileSystems")
            .as_array()
            .empty());
}

TEST_CASE("file systems of others are not found") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const std::string theirs = "arn:aws:elasticfilesystem:us-east-1:999999999999:file-system/" + id;
  const std::string far = "arn:aws:elasticfilesystem:eu-west-1:123456789012:file-system/" + id;
  for (const std::string& arn : {theirs, far}) {
    const ApiError error = efs.Error("DescribeFileSystems", {{"FileSystemId", arn}});
    CHECK(error.status == 404);
    CHECK(error.code == "FileSystemNotFound");
  }
  efs.caller.account = "999999999999";
  const ApiError error = efs.Error("DescribeFileSystems", {{"FileSystemId", id}});
  CHECK(error.message == "File system '" + id + "' does not exist.");
  CHECK(efs.Ok("DescribeFileSystems", {}).at("FileSystems").as_array().empty());
  CHECK(efs.ErrorCode("DeleteFileSystem", {{"FileSystemId", id}}) == "FileSystemNotFound");
}

TEST_CASE("sizes come from the file systems themselves, and may be missing") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const auto size = [&] {
    return Describe(efs, {{"FileSystemId", id}}).at("SizeInBytes").as_object();
  };
  CHECK(size().at("Value").to_number<uint64_t>() > 0);  // of the root directory
  CHECK(size().at("Value") == size().at("ValueInStandard"));
  CHECK(size().contains("Timestamp"));
  efs.cluster.namespaces_answer = false;
  CHECK(size().at("Value") == 0);
  CHECK_FALSE(size().contains("Timestamp"));
}

TEST_CASE("more than a thousand file systems are listed page by page, each once") {
  constexpr int kCount = 1'050;
  EfsFixture efs;
  efs.limits.file_systems = kCount;
  std::set<std::string> made;
  for (int i = 0; i < kCount; ++i) {
    const auto body = efs.Ok("CreateFileSystem", {{"CreationToken", absl::StrCat(i)}}, 201);
    made.insert(TextOf(body, "FileSystemId"));
  }
  CHECK(efs.ErrorCode("CreateFileSystem", {{"CreationToken", "more"}}) ==
        "FileSystemLimitExceeded");
  std::set<std::string> listed;
  json::object wanted = {{"MaxItems", 1'000}};
  size_t seen = 0;
  while (true) {
    const json::object page = efs.Ok("DescribeFileSystems", wanted);
    const json::array& items = page.at("FileSystems").as_array();
    CHECK(items.size() <= 100);
    seen += items.size();
    for (const json::value& item : items) listed.insert(TextOf(item.as_object(), "FileSystemId"));
    if (!page.contains("NextMarker")) break;
    wanted["Marker"] = page.at("NextMarker");
  }
  CHECK(seen == kCount);
  CHECK(listed == made);
}

TEST_CASE("DeleteFileSystem waits for mount targets to go, and leaves the rest to a job") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const std::string mount_target = efs.CreateMountTarget(id, efs.network.subnets[0].id);
  const ApiError error = efs.Error("DeleteFileSystem", {{"FileSystemId", id}});
  CHECK(error.status == 409);
  CHECK(error.code == "FileSystemInUse");
  efs.Ok("DeleteMountTarget", {{"MountTargetId", mount_target}}, 204);
  efs.Ok("DeleteFileSystem", {{"FileSystemId", id}}, 204);
  CHECK(TextOf(Describe(efs, {{"FileSystemId", id}}), "LifeCycleState") == "deleting");
  efs.Ok("DeleteFileSystem", {{"FileSystemId", id}}, 204);  // nothing new
  CHECK(efs.ErrorCode("CreateMountTarget",
                      {{"FileSystemId", id}, {"SubnetId", efs.network.subnets[0].id}}) ==
        "IncorrectFileSystemLifeCycleState");
  CHECK(efs.ErrorCode("CreateAccessPoint", {{"FileSystemId", id}, {"ClientToken", "t"}}) ==
        "IncorrectFileSystemLifeCycleState");
}

TEST_CASE("a mount target that comes while its file system is deleted saves it") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  efs.cluster.before_change = [&] { efs.CreateMountTarget(id, efs.network.subnets[0].id); };
  CHECK(efs.ErrorCode("DeleteFileSystem", {{"FileSystemId", id}}) == "FileSystemInUse");
}

TEST_CASE("UpdateFileSystem needs a file system that is available") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const auto updated =
      efs.Ok("UpdateFileSystem", {{"FileSystemId", id}, {"ThroughputMode", "bursting"}}, 202);
  CHECK(TextOf(updated, "LifeCycleState") == "available");
  const auto young = efs.Ok("CreateFileSystem", {{"CreationToken", "two"}}, 201);
  CHECK(efs.ErrorCode("UpdateFileSystem", {{"FileSystemId", young.at("FileSystemId")}}) ==
        "IncorrectFileSystemLifeCycleState");
}

TEST_CASE("UpdateFileSystemProtection is remembered") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const auto update = [&](const char* protection) {
    return json::object{{"FileSystemId", id}, {"ReplicationOverwriteProtection", protection}};
  };
  CHECK(efs.Ok("UpdateFileSystemProtection", update("DISABLED")) ==
        json::object{{"ReplicationOverwriteProtection", "DISABLED"}});
  CHECK(Describe(efs, {{"FileSystemId", id}}).at("FileSystemProtection") ==
        json::object{{"ReplicationOverwriteProtection", "DISABLED"}});
  efs.Ok("UpdateFileSystemProtection", update("ENABLED"));
  CHECK_FALSE(efs.FileSystem(id).overwrite_allowed());
  CHECK(efs.ErrorCode("UpdateFileSystemProtection", update("REPLICATING")) == "BadRequest");
}

TEST_CASE("a cluster that does not answer is a reason to try again") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  efs.cluster.system.SetStatus(absl::UnavailableError("no leader"));
  for (const char* action : {"DescribeFileSystems", "DeleteFileSystem"}) {
    CHECK(efs.Error(action, {{"FileSystemId", id}}).status == 503);
  }
  CHECK(efs.Error("CreateFileSystem", {{"CreationToken", "two"}}).status == 503);
}

}  // namespace openefs::control
