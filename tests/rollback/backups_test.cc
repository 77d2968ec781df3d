// Backups and restores after only a part of the cluster went back in time.
#include "absl/strings/str_cat.h"
#include "common/policy/arn.h"
#include "common/shards.h"
#include "control/resources/network.h"
#include "tests/common/temp_dir.h"
#include "tests/control/backup_engine/test_store.h"
#include "tests/rollback/checkers.h"
#include "control/keys/change_data_key.h"

namespace openefs::control::rollback_test {
namespace {

struct SiteWithStore : Site {
  explicit SiteWithStore(int shards = 1) : Site(shards) {
    REQUIRE(PublishNetwork(records, network).ok());
    SetTestStore(records, directory / "store", nullptr);
  }

  void Fill(const std::string& prefix, int files) {
    for (int i = 0; i < files; ++i) Put(absl::StrCat(prefix, i, "/f"), prefix);
  }

  json::object BackUp() {
    Pass(kMinuteMs);
    return ContinueBackup(Ok("StartBackupJob", {{"BackupVaultName", "Default"},
                              {"ResourceArn", policy::FileSystemArn(network.region, caller.account, fs)},
                              {"Lifecycle", {{"DeleteAfterDays", 1}}}}).as_object());
  }
  json::object ContinueBackup(const json::object& job) {
    RunJob(MakeRunBackupsJob(jobs), 100);
    return Ok("DescribeBackupJob", job).as_object();
  }

  TempDir directory;
  BackupJobServices jobs = SmallSteps();
};

}  // namespace

TEST_CASE("a backup of torn shards is partial, and replaces no good point") {
  SiteWithStore site(2);
  site.Fill("old", 2);
  const bool keeps_base = GENERATE(true, false);
  Image image = site.TakeImage();
  const json::object good = site.BackUp();
  REQUIRE(good.at("State") == "COMPLETED");
  if (keeps_base) image = site.TakeImage();
  site.Fill("new", 24);
  site.GoBackInShard(image, ShardId(site.Record(site.fs).fs_id(), 1));
  for (const bool is_incremental : {keeps_base, true}) {
    const json::object torn = site.BackUp();
    REQUIRE(torn.at("State") == "PARTIAL");
    CHECK(torn.at("Incremental") == is_incremental);
    CHECK_THAT(Text(torn, "StatusMessage"), Catch::Contains("restore of the last good"));
    CHECK(site.Ok("DescribeRecoveryPoint", torn).at("Status") == "PARTIAL");
    site.Pass(kOneDayMs);
    site.RunJob(MakeExpireBackupsJob());
    CHECK(site.Ok("DescribeRecoveryPoint", good).at("Retained") == true);
    site.RunJob(MakeVerifyBackupsJob(nullptr), 100);
    CHECK(site.Ok("DescribeRecoveryPoint", torn).at("Damaged") == true);
  }
}

TEST_CASE("a backup lists the files of a lost data key, and waits for any other") {
  using Versions = std::vector<std::string>;
  SiteWithStore site;
  const SealingKey root(std::string(32, 'r'));
  site.services.root_key = &root;
  site.fs = Text(site.Ok("CreateFileSystem", {{"CreationToken", "secret"}, {"Encrypted", true}}), "FileSystemId");
  site.Settle();
  site.jobs.find_home = [&](FileSystemId) { return metadata::DataHome{site.data_key}; };
  const auto know = [&](const Versions& keys) { site.data_key = std::make_shared<Versions>(keys); };
  know({"first"});
  site.Put("d/old", Large("old"));
  const Image image = site.TakeImage();
  REQUIRE(ChangeDataKey(site.records, site.client, root, nullptr, site.caller.account, site.fs).ok());
  know({"first", "second"});
  site.Put("d/new", Large("new"));
  SECTION("lost") {
    site.GoBack(image, kRecoverSystem);
    know({"first"});
    const json::object job = site.BackUp();
    REQUIRE(job.at("State") == "PARTIAL");
    CHECK(job.at("LostFiles") == json::array{"/d/new"});
  }
  SECTION("not seen yet, or its KMS is away") {
    know(GENERATE(true, false) ? Versions{"first"} : Versions{"first", ""});
    const json::object job = site.BackUp();
    CHECK(job.at("State") == "RUNNING");
    know({"first", "second"});
    CHECK(site.ContinueBackup(job).at("State") == "COMPLETED");
  }
}

}  // namespace openefs::control::rollback_test
