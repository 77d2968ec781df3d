// Replication between two accounts of one cluster. tests/cli/replication_accounts_test.py has
// peers.
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/policy/arn.h"
#include "control/file_systems/replication/jobs.h"
#include "tests/control/file_systems/snapshots/api_world.h"

namespace openefs::control::api_world {
namespace {

constexpr char kProduction[] = "111122223333";
constexpr char kRecovery[] = "444455556666";
constexpr char kAllowEnd[] = R"("elasticfilesystem:DeleteReplicationConfiguration")";
constexpr char kAllowAll[] = R"("elasticfilesystem:*Replication*")";
constexpr char kAllowSyncs[] = R"(["elasticfilesystem:CreateReplicationConfiguration",
                                   "elasticfilesystem:ReplicationWrite"])";

struct OwnedFileSystem {
  std::string account;
  std::string id;

  std::string Arn() const { return policy::FileSystemArn("us-east-1", account, id); }
  std::string Role() const { return policy::PrincipalArn(account, "", "replication"); }
};

std::string Statement(const std::string& effect, const std::string& principal,
                      const std::string& actions) {
  return absl::StrCat(R"({"Effect": ")", effect, R"(", "Principal": {"AWS": ")", principal,
                      R"("}, "Action": )", actions, "}");
}

struct AccountsWorld : ApiWorld {
  AccountsWorld() {
    for (const char* account : {kProduction, kRecovery, "999999999999"}) {
      pb::EfsAccessKey key;  // a policy can name only accounts that have one
      key.set_id(account);
      key.set_account(account);
      key.set_user("ann");
      const std::string name = efs_keys::AccessKey(key.id());
      REQUIRE(records.Change(metadata::RecordChange().Put(name, key.SerializeAsString())).ok());
    }
    source.id = As(source).MakeFileSystem("source");
    replica.id = As(replica).MakeFileSystem("replica");
    Release(replica);
    Change();
  }

  AccountsWorld& As(const OwnedFileSystem& owner) {
    caller.account = owner.account;
    return *this;
  }
  void Release(const OwnedFileSystem& fs) {
    As(fs).Ok("UpdateFileSystemProtection",
              {{"FileSystemId", fs.id}, {"ReplicationOverwriteProtection", "DISABLED"}});
  }
  void PutPolicy(const OwnedFileSystem& fs, const std::string& statements) {
    As(fs).Ok("PutFileSystemPolicy",
              {{"FileSystemId", fs.id}, {"Policy", R"({"Statement": [)" + statements + "]}"}});
  }
  void Consent(const char* actions = kAllowAll) {
    PutPolicy(replica, Statement("Allow", source.Role(), actions));
  }

  // "OK", or the error's code and message.
  std::string Answer(const std::string& action, const json::object& members) {
    const ApiResult result = Run(action, members);
    const auto* error = std::get_if<ApiError>(&result);
    return error == nullptr ? "OK" : absl::StrCat(error->code, ": ", error->message);
  }
  std::string Configure(const OwnedFileSystem& to, const std::string& role) {
    json::object destination = {{"FileSystemId", to.Arn()}};
    if (!role.empty()) destination["RoleArn"] = role;
    return As(source).Answer(
        "CreateReplicationConfiguration",
        {{"SourceFileSystemId", source.id}, {"Destinations", json::array(1, destination)}});
  }
  std::string Configure() { return Configure(replica, source.Role()); }
  std::string End(const OwnedFileSystem& by, const char* mode = "ALL_CONFIGURATIONS") {
    return As(by).Answer("DeleteReplicationConfiguration",
                         {{"SourceFileSystemId", source.id}, {"DeletionMode", mode}});
  }
  json::array Listed(const OwnedFileSystem& by) {
    return As(by).Ok("DescribeReplicationConfigurations", {}).at("Replications").as_array();
  }
  json::value Seen(const OwnedFileSystem& by) { return Listed(by).at(0).at("Destinations").at(0); }

  void Change() {
    REQUIRE(As(source).Write(source.id, "a", "f", std::to_string(++changes)) == pb::FS_OK);
  }
  void Replicate() {
    Pass(60'000);
    RunRounds(*MakeReplicateJob([](FileSystemId) { return metadata::DataHome(); }, nullptr));
  }
  FileTree Files(const OwnedFileSystem& fs) { return As(fs).Tree(fs.id).value(); }
  bool IsInSync() { return Files(replica) == Files(source); }
  bool IsWritable(const OwnedFileSystem& fs) {
    return As(fs).Write(fs.id, "a", "own", "x") == pb::FS_OK;
  }
  void Start(const char* actions = kAllowAll) {
    Consent(actions);
    REQUIRE(Configure() == "OK");
    Replicate();
    REQUIRE(IsInSync());
  }

  OwnedFileSystem source{kProduction, ""};
  OwnedFileSystem replica{kRecovery, ""};
  int changes = 0;
};

}  // namespace

TEST_CASE("accounts: both see the replication, and neither the other's file system", "[replica]") {
  AccountsWorld world;
  world.Start();
  CHECK_FALSE(world.IsWritable(world.replica));
  for (const auto& [own, other] :
       {std::pair(world.source, world.replica), std::pair(world.replica, world.source)}) {
    const json::array listed = world.Listed(own);
    REQUIRE(listed.size() == 1);
    CHECK(Text(listed[0], "SourceFileSystemArn") == world.source.Arn());
    CHECK(Text(listed[0], "SourceFileSystemOwnerId") == kProduction);
    CHECK(Text(world.Seen(own), "OwnerId") == kRecovery);
    CHECK(Text(world.Seen(own), "RoleArn") == world.source.Role());
    CHECK(Text(world.Seen(own), "Status") == "ENABLED");
    for (const std::string& name : {own.id, own.Arn(), other.id, other.Arn()})
      CHECK(world.Code("DescribeReplicationConfigurations", {{"FileSystemId", name}}) == "OK");
    CHECK(world.Code("DescribeFileSystems", {{"FileSystemId", other.Arn()}}) ==
          "FileSystemNotFound");
  }
  world.caller.account = "999999999999";
  for (const char* action : {"DescribeReplicationConfigurations", "SyncReplication"})
    CHECK(world.Code(action, {{"FileSystemId", world.source.Arn()}}) == "FileSystemNotFound");
}

TEST_CASE("accounts: without consent a file system answers as one that is missing", "[replica]") {
  AccountsWorld world;
  const OwnedFileSystem missing{kRecovery, "fs-0123456789abcdef0"};
  const auto require_same = [&](const std::string& role, const std::string& code) {
    const std::string answer = world.Configure(world.replica, role);
    CHECK_THAT(answer, Catch::StartsWith(code));
    CHECK(absl::StrReplaceAll(answer, {{world.replica.id, missing.id}}) ==
          world.Configure(missing, role));
  };
  const std::string role = world.source.Role();
  require_same(role, "FileSystemNotFound");
  for (const std::string& statements : {
           Statement("Allow", "*", R"("elasticfilesystem:Client*")"),
           Statement("Allow", role + "2", kAllowAll),
           Statement("Allow", "999999999999", kAllowAll),
           Statement("Allow", role, R"("elasticfilesystem:ReplicationWrite")"),
           Statement("Allow", role, R"("elasticfilesystem:CreateReplicationConfiguration")"),
           Statement("Allow", role, kAllowAll) + "," + Statement("Deny", kProduction, kAllowAll),
       }) {
    INFO(statements);
    world.PutPolicy(world.replica, statements);
    require_same(role, "FileSystemNotFound");
  }
  world.PutPolicy(world.replica, Statement("Allow", "*", kAllowAll));
  for (const std::string& bad : {std::string(), world.replica.Role(), role + " ",
                                 policy::UserArn(kProduction, "replication")})
    require_same(bad, "ValidationException");
  world.caller.policy =
      R"({"Statement": {"Effect": "Allow", "Action": "elasticfilesystem:*", "Resource": "*"}})";
  require_same(role, "AccessDeniedException");
  CHECK(world.Listed(world.replica).empty());
  CHECK(world.IsWritable(world.replica));
}

TEST_CASE("accounts: consent does not lift the overwrite protection", "[replica]") {
  AccountsWorld world;
  world.replica.id = world.As(world.replica).MakeFileSystem("protected");
  world.PutPolicy(world.replica, Statement("Allow", kProduction, kAllowSyncs));
  CHECK_THAT(world.Configure(), Catch::Contains("overwrite protection"));
  world.Release(world.replica);
  CHECK(world.Configure() == "OK");
}

TEST_CASE("accounts: a replication pauses for as long as the consent is withdrawn", "[replica]") {
  AccountsWorld world;
  world.Start();
  const OwnedFileSystem asks = GENERATE(false, true) ? world.source : world.replica;
  const FileTree synced = world.Files(world.replica);
  if (GENERATE(false, true)) {
    world.As(world.replica).Ok("DeleteFileSystemPolicy", {{"FileSystemId", world.replica.id}});
  } else {
    world.PutPolicy(world.replica, Statement("Allow", kProduction, kAllowAll) + "," +
                                       Statement("Deny", world.source.Role(), kAllowAll));
  }
  world.Change();
  world.Replicate();
  world.Pass(600'000);
  CHECK(world.Files(world.replica) == synced);
  const std::string cause = "does not allow elasticfilesystem:ReplicationWrite";
  for (const OwnedFileSystem& side : {world.source, world.replica}) {
    CHECK(Text(world.Seen(side), "Status") == "PAUSED");
    CHECK_THAT(Text(world.Seen(side), "StatusMessage"), Catch::Contains(cause));
    for (const char* action : {"SyncReplication", "ResumeReplication"})
      CHECK_THAT(world.Answer(action, {{"FileSystemId", side.id}}), Catch::Contains(cause));
  }
  world.Consent();
  if (GENERATE(false, true)) {
    world.As(asks).Ok("SyncReplication", {{"FileSystemId", asks.id}});
    CHECK(Text(world.Seen(asks), "Status") == "ENABLED");
  }
  world.Replicate();
  CHECK(world.IsInSync());
  CHECK(Text(world.Seen(world.source), "Status") == "ENABLED");
  CHECK(world.Seen(world.source).at("Sync").at("Incremental") == true);
}

TEST_CASE("accounts: a Deny in the source's policy stops the syncs", "[replica]") {
  AccountsWorld world;
  world.Start();
  world.PutPolicy(world.source, Statement("Deny", "*", R"("elasticfilesystem:ReplicationRead")"));
  world.Change();
  world.Replicate();
  CHECK_FALSE(world.IsInSync());
  CHECK_THAT(Text(world.Seen(world.source), "StatusMessage"), Catch::Contains("ReplicationRead"));
}

TEST_CASE("accounts: each ends its own side, and the other's only with consent", "[replica]") {
  AccountsWorld world;
  world.Start(kAllowSyncs);
  const bool by_source = GENERATE(false, true);
  const OwnedFileSystem own = by_source ? world.source : world.replica;
  const OwnedFileSystem other = by_source ? world.replica : world.source;
  CHECK_THAT(world.End(own), Catch::StartsWith("AccessDeniedException"));
  if (GENERATE(false, true)) {
    world.PutPolicy(other, Statement("Allow", own.account, kAllowEnd));
    CHECK(world.End(own) == "OK");
  } else {
    CHECK(world.End(own, "LOCAL_CONFIGURATION_ONLY") == "OK");
    world.Replicate();
    CHECK(world.Listed(own).empty());
    CHECK(world.Listed(other).size() == 1);
    CHECK(world.IsWritable(world.replica) == !by_source);
    CHECK(world.End(other) == "OK");
  }
  world.Replicate();
  CHECK(world.IsWritable(world.replica));
  for (const OwnedFileSystem& side : {own, other}) {
    CHECK(world.Listed(side).empty());
    CHECK(world.Code("DeleteFileSystem", {{"FileSystemId", side.id}}) == "OK");
  }
  CHECK(world.records.List("replica-of/", "", 10).value().records.empty());
}

TEST_CASE("accounts: failback needs the original's consent, and is incremental", "[replica]") {
  AccountsWorld world;
  world.Start();
  REQUIRE(world.End(world.replica, "LOCAL_CONFIGURATION_ONLY") == "OK");
  world.Replicate();
  std::swap(world.source, world.replica);
  world.Change();
  CHECK_THAT(world.Configure(), Catch::StartsWith("FileSystemNotFound"));
  world.Consent();
  CHECK_THAT(world.Configure(), Catch::Contains("delete that configuration first"));
  REQUIRE(world.End(world.replica) == "OK");
  world.Release(world.replica);
  world.Start();
  CHECK(world.Seen(world.replica).at("Sync").at("Incremental") == true);
  world.CheckStore();
}

}  // namespace openefs::control::api_world
