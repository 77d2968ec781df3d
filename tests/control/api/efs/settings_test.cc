// What file systems and accounts can be set to, and what they have no choice in.
#include <catch2/catch.hpp>

#include "proto/efs_keys.h"
#include "tests/control/api/efs/efs_fixture.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

constexpr char kNoSuch[] = "fs-0123456789abcdef0";
constexpr char kPolicy[] =
    R"({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*",
        "Action": "elasticfilesystem:ClientMount"}]})";

}  // namespace

TEST_CASE("a file system policy is kept as it was written") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const json::object of = {{"FileSystemId", id}};
  const ApiError none = efs.Error("DescribeFileSystemPolicy", of);
  CHECK(none.status == 404);
  CHECK(none.code == "PolicyNotFound");
  const json::object with = {{"FileSystemId", id}, {"Policy", kPolicy}};
  CHECK(efs.Ok("PutFileSystemPolicy", with) == with);
  CHECK(efs.Ok("DescribeFileSystemPolicy", of) == with);
  efs.Ok("DeleteFileSystemPolicy", of);
  efs.Ok("DeleteFileSystemPolicy", of);
  CHECK(efs.ErrorCode("DescribeFileSystemPolicy", of) == "PolicyNotFound");
}

TEST_CASE("what is no policy is refused") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  for (const char* policy : {"x", "[]", "{}", R"({"Version": "2012-10-17"})",
                             R"({"Version": "2020-01-01", "Statement": []})"}) {
    const ApiError error = efs.Error(
        "PutFileSystemPolicy",
        {{"FileSystemId", id}, {"Policy", policy}, {"BypassPolicyLockoutSafetyCheck", true}});
    CHECK(error.status == 400);
    CHECK(error.code == "InvalidPolicyException");
  }
}

TEST_CASE("a policy that would not do what it says is refused") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const auto put = [&](const std::string& statement, bool bypass = false) {
    return json::object{
        {"FileSystemId", id},
        {"Policy", R"({"Version": "2012-10-17", "Statement": [)" + statement + "]}"},
        {"BypassPolicyLockoutSafetyCheck", bypass}};
  };
  const std::string elsewhere = R"({"Effect": "Allow", "Action": "*", "Principal": "*",
      "Resource": "arn:aws:elasticfilesystem:us-east-1:123456789012:file-system/fs-1"})";
  CHECK_THAT(efs.Error("PutFileSystemPolicy", put(elsewhere)).message,
             Catch::Contains("does not name this file system"));

  const std::string for_ann = R"({"Effect": "Allow", "Action": "elasticfilesystem:Client*",
      "Principal": {"AWS": "arn:aws:iam::123456789012:user/ann"}})";
  CHECK_THAT(efs.Error("PutFileSystemPolicy", put(for_ann)).message,  // Terraform knows this text
             Catch::Contains("Policy contains invalid Principal block"));
  pb::EfsAccessKey key;
  key.set_id(efs.caller.access_key);
  key.set_account(efs.kAccount);
  key.set_user("ann");
  REQUIRE(efs.records
              .Change(metadata::RecordChange().Put(efs_keys::AccessKey(key.id()),
                                                   key.SerializeAsString()))
              .value());
  efs.Ok("PutFileSystemPolicy", put(for_ann));

  const std::string nobody = R"({"Effect": "Deny", "Action": "*", "Principal": "*"})";
  const ApiError error = efs.Error("PutFileSystemPolicy", put(nobody));
  CHECK(error.code == "InvalidPolicyException");
  CHECK_THAT(error.message, Catch::Contains("BypassPolicyLockoutSafetyCheck"));
  efs.Ok("PutFileSystemPolicy", put(nobody, /*bypass=*/true));
}

TEST_CASE("backups are off without a store") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const json::object off = {{"BackupPolicy", {{"Status", "DISABLED"}}}};
  CHECK(efs.Ok("DescribeBackupPolicy", {{"FileSystemId", id}}) == off);
  CHECK(efs.Ok("PutBackupPolicy",
               {{"FileSystemId", id}, {"BackupPolicy", {{"Status", "DISABLED"}}}}) == off);
  CHECK(efs.Error("PutBackupPolicy",
                  {{"FileSystemId", id}, {"BackupPolicy", {{"Status", "ENABLED"}}}})
            .status == 400);
}

TEST_CASE("a region that is no peer gets no replica") {
  EfsFixture efs;
  const std::string id = efs.CreateFileSystem("one");
  const json::array destinations = {json::object{{"Region", "eu-west-1"}}};
  const ApiError error = efs.Error("CreateReplicationConfiguration",
                                   {{"SourceFileSystemId", id}, {"Destinations", destinations}});
  CHECK(error.status == 400);
  CHECK(error.code == "ValidationException");
  CHECK(efs.ErrorCode("DeleteReplicationConfiguration", {{"SourceFileSystemId", id}}) ==
        "ReplicationNotFound");
  CHECK(efs.ErrorCode("DescribeReplicationConfigurations", {{"FileSystemId", id}}) ==
        "ReplicationNotFound");
  CHECK(efs.Ok("DescribeReplicationConfigurations", {}) ==
        json::object{{"Replications", json::array()}});
}

TEST_CASE("ids are long") {
  EfsFixture efs;
  const json::object preferences = efs.Ok("DescribeAccountPreferences", {{"MaxResults", 3}});
  CHECK(preferences.at("ResourceIdPreference").at("ResourceIdType") == "LONG_ID");
  CHECK(efs.Ok("PutAccountPreferences", {{"ResourceIdType", "LONG_ID"}}) == preferences);
  CHECK(efs.ErrorCode("PutAccountPreferences", {{"ResourceIdType", "SHORT_ID"}}) == "BadRequest");
}

TEST_CASE("settings of a file system that does not exist, or not yet") {
  EfsFixture efs;
  const auto young = efs.Ok("CreateFileSystem", {{"CreationToken", "one"}}, 201);
  json::object members = {{"SourceFileSystemId", kNoSuch},
                          {"FileSystemId", kNoSuch},
                          {"Policy", kPolicy},
                          {"BackupPolicy", {{"Status", "DISABLED"}}},
                          {"LifecyclePolicies", json::array()},
                          {"ReplicationOverwriteProtection", "ENABLED"},
                          {"Destinations", {json::object()}}};
  const char* const changes[] = {
      "PutFileSystemPolicy",       "DeleteFileSystemPolicy",     "PutBackupPolicy",
      "PutLifecycleConfiguration", "UpdateFileSystemProtection", "UpdateFileSystem"};
  for (const char* action : changes) {
    CHECK(efs.ErrorCode(action, members) == "FileSystemNotFound");
  }
  for (const char* action :
       {"DescribeFileSystemPolicy", "DescribeBackupPolicy", "DescribeLifecycleConfiguration",
        "CreateReplicationConfiguration", "DeleteReplicationConfiguration",
        "DescribeReplicationConfigurations"}) {
    CHECK(efs.ErrorCode(action, members) == "FileSystemNotFound");
  }
  members["FileSystemId"] = young.at("FileSystemId");
  for (const char* action : changes) {
    const ApiError error = efs.Error(action, members);
    CHECK(error.status == 409);
    CHECK(error.code == "IncorrectFileSystemLifeCycleState");
  }
}

}  // namespace openefs::control
