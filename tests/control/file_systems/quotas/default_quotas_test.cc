// Default quotas and the table of user groups, in the cases that a running cluster rarely shows.
#include "control/file_systems/quotas/default_quotas.h"

#include <catch2/catch.hpp>
#include <functional>

#include "common/user_groups.h"
#include "control/file_systems/quotas/default_quota_rules.h"
#include "control/health/status/health_checks.h"
#include "proto/home_directory_keys.h"
#include "tests/control/file_systems/snapshots/api_world.h"

namespace openefs::control::api_world {
namespace {

using Catch::Contains;

struct WatchedClient final : metadata::MetadataClient {
  explicit WatchedClient(metadata::MetadataClient* watched) : inner(watched) {}
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    ++calls;
    if (request->operations(0).has_put_quota() && before_put) std::exchange(before_put, {})();
    inner->Execute(std::move(request), std::move(done));
  }

  metadata::MetadataClient* inner;
  int calls = 0;
  std::function<void()> before_put;
};

// A file system whose rule gives each directory in the root ten files.
struct HomesWorld : ApiWorld {
  HomesWorld() {
    AddHome("ann");
    Ok("PutDefaultQuota", {{"FileSystemId", id}, {"Directory", "/"}, {"MaxFiles", 10}});
  }
  void AddHome(const std::string& name) { REQUIRE(Write(id, name, "file", "x") == pb::FS_OK); }
  std::vector<metadata::QuotaSummary> Quotas() {
    return metadata::QuotaAdmin(&client, Record(id).fs_id()).ListAll().value().quotas;
  }
  // What `cluster status` says about home directories at this time.
  std::string Advice(uint64_t now_ms = 0) {
    Observation seen;
    seen.homes = ReadHomeDirectoryStatus(records, now_ms).value();
    std::string text;
    for (const HealthFinding& finding : HealthChecks(seen).Run()) {
      if (finding.topic.starts_with("default-quotas/") || finding.topic.starts_with("user-groups/"))
        text += finding.text + " " + finding.remedy.command;
    }
    return text;
  }
  std::string Update(const json::array& users) {
    return Code("UpdateUserGroups", {{"Users", users}, {"EndsUpload", true}});
  }

  const std::string id = MakeFileSystem("homes");
  WatchedClient watched{&client};
  JobContext context{watched, blobs, connect, clock, signal, client.groups.State(), items};
};

json::array OneUser(uint32_t uid, const json::array& gids) {
  return json::array(1, json::object{{"Uid", uid}, {"Gids", gids}});
}

}  // namespace

TEST_CASE("an idle default quota costs one read, and a new home ends the idleness") {
  HomesWorld world;
  DefaultQuotaKeeper keeper(world.Record(world.id));
  CHECK(keeper.Apply(world.context, world.Quotas()).value());
  CHECK_FALSE(keeper.Apply(world.context, world.Quotas()).value());
  world.watched.calls = 0;
  CHECK_FALSE(keeper.HaveHomesChanged(world.context).value());
  CHECK(world.watched.calls == 1);

  REQUIRE(world.Write(world.id, "ann", "other", "x") == pb::FS_OK);
  CHECK_FALSE(keeper.HaveHomesChanged(world.context).value());
  world.AddHome("bob");
  CHECK(keeper.HaveHomesChanged(world.context).value());
}

TEST_CASE("an exception that is set while the job applies the default stays") {
  HomesWorld world;
  world.watched.before_put = [&] {
    world.Ok("PutQuota",
             {{"FileSystemId", world.id}, {"Directory", "/ann"}, {"MaxBytes", 1 << 20}});
  };
  REQUIRE(DefaultQuotaKeeper(world.Record(world.id)).Apply(world.context, {}).ok());
  const pb::QuotaRecord quota = world.Quotas().at(0).record;
  CHECK(quota.source().empty());
  CHECK(IsSameAmount(quota.limit(), MakeAmount(1 << 20, 10)));
}

TEST_CASE("quotas of rules stay in a file system that never had a rule") {
  HomesWorld world;
  pb::EfsFileSystem record = world.Record(world.id);
  REQUIRE(DefaultQuotaKeeper(record).Apply(world.context, {}).value());
  record.clear_default_quotas();  // as in a copy that release 0.2.0 has made
  CHECK_FALSE(DefaultQuotaKeeper(record).Apply(world.context, world.Quotas()).value());
  CHECK(world.Quotas().size() == 1);
  record.mutable_default_quotas();
  CHECK(DefaultQuotaKeeper(record).Apply(world.context, world.Quotas()).value());
  CHECK(world.Quotas().empty());
}

TEST_CASE("status names the homes for whose quotas there is no room") {
  HomesWorld world;
  // As when the shard has no room.
  metadata::QuotaAdmin shard(&world.context.metadata, world.Record(world.id).fs_id());
  REQUIRE(shard.PutDefaults({}).ok());
  world.AddHome("bob");
  std::vector<metadata::QuotaSummary> others(kMaxQuotasOfRules - 1);
  DefaultQuotaKeeper keeper(world.Record(world.id));
  REQUIRE(keeper.Apply(world.context, others).value());
  REQUIRE(world.Quotas().size() == 1);
  CHECK_THAT(world.Advice(), Contains(world.id) && Contains("1 home has no limit: /bob."));

  SECTION("until there is room") {
    REQUIRE(keeper.Apply(world.context, world.Quotas()).value());
    CHECK(world.Quotas().size() == 2);
  }
  SECTION("until the file system is deleted") {
    world.Ok("DeleteFileSystem", {{"FileSystemId", world.id}});
    world.Settle();
  }
  CHECK(world.Advice().empty());
}

TEST_CASE("status warns of user groups that are in use and over a day old") {
  constexpr uint64_t kDayMs = uint64_t{24} * 60 * 60 * 1'000;
  HomesWorld world;
  REQUIRE(world.Update(OneUser(7, {1, 2})) == "OK");
  const uint64_t now_ms = ClusterTimeMs(world.client).value();
  CHECK(world.Advice(now_ms + 2 * kDayMs).empty());
  world.Ok("PutFileSystemUserGroups", {{"FileSystemId", world.id}, {"Enabled", true}});
  CHECK(world.Advice(now_ms + kDayMs - 60'000).empty());
  CHECK_THAT(world.Advice(now_ms + 2 * kDayMs),
             Contains("uploaded 2 days ago") && Contains("--account 123456789012"));
  world.Pass(2 * kDayMs);
  REQUIRE(world.Update({}) == "OK");
  CHECK(world.Advice(now_ms + 2 * kDayMs).empty());
}

TEST_CASE("the table of user groups refuses root, repetitions and more than its limits") {
  HomesWorld world;
  CHECK(world.Update(OneUser(0, {1})) == "BadRequest");
  CHECK(world.Update(OneUser(7, {1, 0})) == "BadRequest");
  CHECK(world.Update(OneUser(7, json::array(kMaxUserGroups + 1, 1))) == "BadRequest");
  CHECK(world.Update(json::array(2, OneUser(7, {1, 2}).front())) == "BadRequest");

  pb::UserGroupTable full;
  full.set_memberships(kMaxTableMemberships - 2);
  const std::string key = home_directory_keys::UserGroupTable(world.caller.account);
  REQUIRE(world.records.Change(metadata::RecordChange().Put(key, full.SerializeAsString())).ok());
  CHECK(world.Update(OneUser(7, {1, 2})) == "OK");
  const std::string user = home_directory_keys::UserGroups(world.caller.account, 7);
  const uint64_t revision = world.records.Read(user).value().revision;
  CHECK(world.Update(OneUser(7, {2, 1, 1})) == "OK");
  CHECK(world.records.Read(user).value().revision == revision);
  CHECK(world.Update(OneUser(8, {1, 2})) == "BadRequest");
  CHECK(world.Update(OneUser(7, {})) == "OK");
  CHECK(world.Update(OneUser(8, {1, 2})) == "OK");
  CHECK(world.Ok("DescribeUserGroups", {}).at("Users").as_array() == OneUser(8, {1, 2}));
}

TEST_CASE("the directory of a restore from a backup is no home") {
  HomesWorld world;
  world.AddHome("aws-backup-restore_2027-01-04T18-00-00Z_0123");
  DefaultQuotaKeeper keeper(world.Record(world.id));
  CHECK(keeper.Apply(world.context, world.Quotas()).value());
  CHECK(world.Quotas().size() == 1);
}

}  // namespace openefs::control::api_world
