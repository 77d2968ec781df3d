// Which file systems are encrypted, and by what.
#include <catch2/catch.hpp>

#include "control/cluster/keys/change_data_key.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/master_keys.h"
#include "metadata/secrets/master_key.h"
#include "proto/efs_keys.h"
#include "tests/control/api/kms/kms_fixture.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

json::object Create(KmsFixture& kms, json::object members) {
  members["CreationToken"] = std::to_string(kms.Count("file-system/"));
  return kms.Ok("CreateFileSystem", members, 201);
}

std::string DataKeyOf(KmsFixture& kms, const pb::EfsFileSystem& file_system) {
  pb::KmsKey record;
  REQUIRE(
      record.ParseFromString(kms.records.Read(efs_keys::KmsKey(file_system.master_key()))->value));
  const auto master = metadata::MasterKey::Open(kms.root, record);
  REQUIRE(master.ok());
  return master->Decrypt(file_system.data_keys(0), metadata::DataKeyContext(file_system.id(), 0))
      .value_or("");
}

}  // namespace

TEST_CASE("a new file system is encrypted by the key of EFS, which is made once") {
  KmsFixture kms;
  const json::object first = Create(kms, {{"Encrypted", true}});
  const json::object second = Create(kms, {{"Encrypted", true}});
  CHECK(first.at("Encrypted") == true);
  CHECK(first.at("KmsKeyId") == second.at("KmsKeyId"));
  const json::object named = kms.Kms("DescribeKey", {{"KeyId", kEfsAlias}});
  CHECK(named.at("KeyMetadata").at("Arn") == first.at("KmsKeyId"));
  CHECK(named.at("KeyMetadata").at("KeyManager") == "AWS");
  const std::string one = DataKeyOf(kms, kms.FileSystem(TextOf(first, "FileSystemId")));
  CHECK(one.size() == 32);
  CHECK(one != DataKeyOf(kms, kms.FileSystem(TextOf(second, "FileSystemId"))));
  // Its account can look at the key only.
  const std::string id = kms.TextOf(named.at("KeyMetadata"), "KeyId");
  for (const char* action : {"DisableKey", "ScheduleKeyDeletion", "RotateKeyOnDemand"}) {
    CHECK(kms.KmsError(action, {{"KeyId", id}}) == "AccessDeniedException");
  }
  kms.caller.account = "999999999999";
  CHECK(Create(kms, {}).at("DefaultKmsKeyId") != first.at("KmsKeyId"));
}

TEST_CASE("an omitted Encrypted reads back false, and the data has a key all the same") {
  KmsFixture kms;
  const json::object made = Create(kms, {});
  const std::string id = TextOf(made, "FileSystemId");
  const auto describe = [&] {
    return kms.Ok("DescribeFileSystems", {{"FileSystemId", id}})
        .at("FileSystems")
        .at(0)
        .as_object();
  };
  CHECK(DataKeyOf(kms, kms.FileSystem(id)).size() == 32);
  CHECK(kms.ErrorCode("CreateFileSystem", {{"CreationToken", "0"}, {"Encrypted", true}}) ==
        "FileSystemAlreadyExists");
  REQUIRE(DecideOrFail(kms.records, [&](Draft& draft) {
            return ChangeDataKey(draft, kms.cluster, kms.root, nullptr, kms.kAccount, id);
          }).ok());
  for (const json::object& description : {made, describe()}) {
    CHECK(description.at("Encrypted") == false);
    CHECK_FALSE(description.contains("KmsKeyId"));
  }
  pb::EfsFileSystem released = kms.FileSystem(id);  // as release dfcfc7c9 stored it
  released.clear_encrypted_by_default();
  kms.Put(released);
  CHECK(describe().at("Encrypted") == true);
  CHECK(describe().at("KmsKeyId") == made.at("DefaultKmsKeyId"));
}

TEST_CASE("a file system is encrypted as its request says") {
  KmsFixture kms;
  const json::object plain = Create(kms, {{"Encrypted", false}});
  CHECK(plain.at("Encrypted") == false);
  CHECK_FALSE(plain.contains("KmsKeyId"));
  CHECK(kms.FileSystem(TextOf(plain, "FileSystemId")).data_keys().empty());
  const std::string key = kms.CreateKey();
  kms.Kms("CreateAlias", {{"AliasName", "alias/a"}, {"TargetKeyId", key}});
  const std::string arn = "arn:aws:kms:us-east-1:123456789012:";
  for (const std::string& name :
       {key, arn + "key/" + key, std::string("alias/a"), arn + "alias/a"}) {
    const json::object made = Create(kms, {{"Encrypted", true}, {"KmsKeyId", name}});
    CHECK(TextOf(made, "KmsKeyId") == arn + "key/" + key);
  }
  const auto refused = [&](json::object members) {
    members["CreationToken"] = "refused";
    return kms.ErrorCode("CreateFileSystem", members) == "BadRequest";
  };
  CHECK(refused({{"KmsKeyId", key}}));
  CHECK(refused({{"Encrypted", false}, {"KmsKeyId", key}}));
  CHECK(refused({{"Encrypted", true}, {"KmsKeyId", "alias/b"}}));
  kms.Kms("DisableKey", {{"KeyId", key}});
  CHECK(refused({{"Encrypted", true}, {"KmsKeyId", key}}));
}

TEST_CASE("a file system tells what is wrong with its key") {
  KmsFixture kms;
  const std::string key = kms.CreateKey();
  const json::object made = Create(kms, {{"Encrypted", true}, {"KmsKeyId", key}});
  pb::EfsFileSystem file_system = kms.FileSystem(TextOf(made, "FileSystemId"));
  file_system.set_state(pb::EFS_AVAILABLE);
  kms.Put(file_system);
  const auto problem = [&] {
    const json::object found = kms.Ok("DescribeFileSystems", {{"FileSystemId", file_system.id()}});
    const json::object& described = found.at("FileSystems").at(0).as_object();
    return described.contains("KeyProblem") ? TextOf(described, "KeyProblem") : "";
  };
  CHECK(problem().empty());
  kms.Kms("DisableKey", {{"KeyId", key}});
  CHECK(problem() == "its key " + key + " is disabled");
  kms.Kms("EnableKey", {{"KeyId", key}});
  CHECK(problem().empty());
}

TEST_CASE("two who need the key of EFS first get the same one") {
  KmsFixture kms;
  std::string faster;
  kms.cluster.before_change = [&] { faster = TextOf(Create(kms, {}), "DefaultKmsKeyId"); };
  const json::object slower = kms.Ok("CreateFileSystem", {{"CreationToken", "slower"}}, 201);
  CHECK(TextOf(slower, "DefaultKmsKeyId") == faster);
  CHECK(kms.Count("kms-key/") == 1);
}

TEST_CASE("a cluster without a root key encrypts nothing, and says so if it is asked to") {
  EfsFixture efs;
  CHECK(efs.Ok("CreateFileSystem", {{"CreationToken", "a"}}, 201).at("Encrypted") == false);
  const ApiError error =
      efs.Error("CreateFileSystem", {{"CreationToken", "b"}, {"Encrypted", true}});
  CHECK(error.code == "BadRequest");
  CHECK_THAT(error.message, Catch::Contains("root_key_file"));
}

}  // namespace openefs::control
