// Backups and restores after only a part of the cluster went back in time.
#include "absl/strings/str_cat.h"
#include "common/policy/arn.h"
#include "common/shards.h"
#include "control/cluster/keys/change_data_key.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/network.h"
#include "tests/common/temp_dir.h"
#include "tests/control/backup/engine/test_store.h"
#include "tests/rollback/checkers.h"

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
    return ContinueBackup(
        Ok("StartBackupJob",
           {{"BackupVaultName", "Default"},
            {"ResourceArn", policy::FileSystemArn(network.region, caller.account, fs)},
            {"Lifecycle", {{"DeleteAfterDays", 1}}}})
            .as_object());
  }
  json::object ContinueBackup(const json::object& job) {
    RunJob(MakeRunBackupsJob(jobs), 100);
    return Ok("DescribeBackupJob", job).as_object();
  }

  json::object StartRestore(const json::object& where) {
    json::object job = Ok("StartRestoreJob", {{"RecoveryPointArn", BackUp().at("RecoveryPointArn")},
                                              {"Metadata", where}})
                           .as_object();
    Settle();
    return job;
  }
  json::object ContinueRestore(const json::object& job, int steps,
                               metadata::MetadataClient* via = nullptr) {
    RunJob(MakeRunRestoresJob(jobs), steps, via);
    return Ok("DescribeRestoreJob", job).as_object();
  }

  TempDir directory;
  BackupJobServices jobs = SmallSteps();
};

// Recovers the files' group just after the first write, from a replica that lacks that write.
class WriteLosingClient final : public metadata::MetadataClient {
 public:
  explicit WriteLosingClient(Site& site) : site_(site) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    MutexLock lock(mu_);
    if (!request->operations(0).has_write_commit() || std::exchange(has_lost, true))
      return site_.client.Execute(std::move(request), std::move(done));
    const Image image = site_.TakeImage();
    site_.client.Execute(std::move(request), std::move(done));
    site_.GoBack(image, kRecoverFiles);
  }

  bool has_lost = false;

 private:
  Site& site_;
  Mutex mu_;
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
  const std::string copy = site.MakeFileSystem("copy");
  const json::object job = site.ContinueRestore(site.StartRestore({{"file-system-id", copy}}), 200);
  CHECK(job.at("Partial") == true);
  CHECK(site.FilesOf(copy, Text(job, "Directory")).value().at("old1/f") == "old");
}

TEST_CASE("a backup lists the files of a lost data key, and waits for any other") {
  using Versions = std::vector<std::string>;
  SiteWithStore site;
  const SealingKey root(std::string(32, 'r'));
  site.services.root_key = &root;
  site.fs = Text(site.Ok("CreateFileSystem", {{"CreationToken", "secret"}, {"Encrypted", true}}),
                 "FileSystemId");
  site.Settle();
  site.jobs.find_home = [&](FileSystemId) { return metadata::DataHome{site.data_key}; };
  const auto know = [&](const Versions& keys) { site.data_key = std::make_shared<Versions>(keys); };
  know({"first"});
  site.Put("d/old", Large("old"));
  const Image image = site.TakeImage();
  REQUIRE(DecideOrFail(site.records, [&](Draft& draft) {
            return ChangeDataKey(draft, site.client, root, nullptr, site.caller.account, site.fs);
          }).ok());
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

TEST_CASE("a restore fails if its destination loses any step") {
  const auto [shards, is_new, paths] = GENERATE(table<int, std::string, std::string>(
      {{1, "true", "[]"}, {2, "true", "[]"}, {1, "true", R"(["/"])"}, {1, "false", R"(["/"])"}}));
  SiteWithStore site(shards);
  site.Fill("d", 8);
  const json::object job =
      site.StartRestore({{"newFileSystem", is_new}, {"ItemsToRestore", paths}});
  const std::string arn = Text(job, "ResourceArn");
  const FileSystemId destination = site.Record(arn.substr(arn.rfind('/') + 1)).fs_id();
  int steps = 0;
  for (Image before = site.TakeImage(); site.ContinueRestore(job, 1).at("Status") == "RUNNING";) {
    REQUIRE(++steps < 50);
    const Image after = site.TakeImage();
    site.GoBackInShard(before, ShardId(destination, shards - 1));
    const json::object ended = site.ContinueRestore(job, 100);
    REQUIRE(ended.at("Status") == "FAILED");
    CHECK_THAT(Text(ended, "StatusMessage"), Catch::Contains("Start it again"));
    site.GoBack(before = after, kDiskImages);
  }
  CHECK(steps > 3);
  CHECK(site.ContinueRestore(job, 1).at("Status") == "COMPLETED");
}

TEST_CASE("a restore repeats the step during which its destination was recovered") {
  SiteWithStore site;
  site.Fill("d", 2);
  const FileTree files = site.Files();
  const json::object job = site.StartRestore({{"newFileSystem", "false"}});
  WriteLosingClient losing(site);
  site.ContinueRestore(job, 100, &losing);
  REQUIRE(losing.has_lost);
  CHECK(site.ContinueRestore(job, 100).at("Status") == "COMPLETED");
  CHECK(site.Files(Text(job, "Directory")) == files);
}

}  // namespace openefs::control::rollback_test
