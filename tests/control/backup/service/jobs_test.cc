#include <catch2/catch.hpp>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "control/backup/engine/stores.h"
#include "control/backup/service/backup_health.h"
#include "control/backup/service/import.h"
#include "control/backup/service/record_keys.h"
#include "control/core/resources/network.h"
#include "control/file_systems/snapshots/catalog.h"
#include "proto/efs_keys.h"
#include "tests/control/backup/service/world.h"

namespace openefs::control::backup_test {

TEST_CASE_METHOD(World, "a restored file system has its source's settings", "[backup]") {
  std::string access_point;
  for (int i = 0; i < 20; ++i) access_point = CreateAccessPoint(source, absl::StrCat(i));
  pb::EfsFileSystem original = FileSystem(source);
  original.set_policy(ArnOf(source) + " " + access_point);
  original.mutable_lifecycle()->set_ia_after_days(7);
  original.mutable_throughput()->mutable_rates()->set_highest(9);
  original.mutable_throughput()->mutable_rates()->set_guaranteed(5);
  Put(original);
  const json::object backup = Backup();
  network.region = "eu-west-1";
  REQUIRE(PublishNetwork(records, network).ok());

  const json::object job = StartRestore(Now(backup), {{"newFileSystem", "true"}});
  RunRestores(1);
  CHECK(ErrorCode("CreateMountTarget",
                  {{"FileSystemId", DestinationOf(job)}, {"SubnetId", network.subnets[0].id}}) ==
        "IncorrectFileSystemLifeCycleState");
  CHECK(ErrorCode("DeleteRecoveryPoint", Now(backup)) == "InvalidRequestException");
  RunRestores();
  const pb::EfsFileSystem copy = FileSystem(DestinationOf(job));
  const std::vector<std::string> named = absl::StrSplit(copy.policy(), ' ');
  CHECK(named.at(0) == ArnOf(copy.id()));
  CHECK(Exists(efs_keys::AccessPointOf(copy.id(), named.at(1))));
  CHECK(copy.access_points() == 20);
  CHECK(copy.lifecycle().ia_after_days() == 7);
  CHECK(copy.throughput().rates().highest() == 9);
  CHECK(copy.throughput().rates().guaranteed() == 0);
  REQUIRE(copy.tags_size() == 2);
  CHECK(copy.tags(0).value() == "web-restored");
}

TEST_CASE_METHOD(World, "a partial restore fails and leaves no file system", "[backup]") {
  const json::object backup = Backup();
  json::object where = {{"newFileSystem", "true"}};
  SECTION("a path is missing") { where["ItemsToRestore"] = R"(["/a", "/missing"])"; }
  SECTION("the packs are missing") {
    REQUIRE(std::filesystem::remove_all(store_path + "/packs/" + source) > 0);
  }
  const json::object job = StartRestore(backup, where);
  RunRestores();
  CHECK(Now(job).at("Status") == "FAILED");
  CHECK(Now(job).at("PercentDone") != "100.0");
  CHECK_FALSE(Now(job).contains("CreatedResourceArn"));
  CHECK(FileSystem(DestinationOf(job)).state() == pb::EFS_DELETING);
}

TEST_CASE_METHOD(World, "nothing rolls back a restore into an existing file system", "[backup]") {
  const json::object backup = Backup();
  SnapshotCatalog catalog(&client, client.signal, kAccount, source);
  REQUIRE(catalog.Take({.id = SnapshotIdFor("earlier"), .name = "earlier"}).ok());
  const json::object in_place = {{"FileSystemId", source}, {"SnapshotId", "earlier"}};
  const json::object where = {{"file-system-id", source}};
  StartRestore(backup, where);
  CHECK(ErrorCode("RestoreSnapshot", in_place) == "RestoreInProgress");
  RunRestores();
  Ok("RestoreSnapshot", in_place, 202);
  CHECK(ErrorCode("StartRestoreJob", {{"RecoveryPointArn", backup.at("RecoveryPointArn")},
                                      {"Metadata", where}}) == "InvalidRequestException");
}

TEST_CASE_METHOD(World, "a restore waits until the new file system's key is known", "[backup]") {
  const json::object backup = Backup();
  services.root_key = &root;
  const json::object job = StartRestore(backup, {{"newFileSystem", "true"}});
  RunRestores();
  CHECK(Now(job).at("Status") == "PENDING");
  CHECK_THAT(TextOf(Now(job), "StatusMessage"), Catch::Contains("data key"));
  Pass(kDay + kHour);
  RunRestores();
  CHECK(Now(job).at("Status") == "FAILED");
}

TEST_CASE_METHOD(World, "a stalled backup is reported as late, then as failed", "[backup]") {
  const auto health = [&] { return ReadBackupHealth(records, clock.WallMs()).value(); };
  const json::object job = StartBackup({{"CompleteWindowMinutes", 180}});
  std::filesystem::rename(store_path, store_path + "-unmounted");
  RunBackups();
  CHECK(Now(job).at("State") == "RUNNING");
  CHECK(health().late.file_systems == 0);
  Pass(2 * kHour);
  CHECK_THAT(health().late.example, Catch::Contains(source) && Catch::Contains(store_path));
  Pass(2 * kHour);
  RunBackups();
  CHECK(Now(job).at("State") == "EXPIRED");
  CHECK(health().late.file_systems == 0);
  CHECK(health().failed.file_systems == 1);
  CHECK(HeldSnapshots() == 0);
  std::filesystem::rename(store_path + "-unmounted", store_path);
  Backup();
  CHECK(health().failed.file_systems == 0);
}

TEST_CASE_METHOD(World, "a process whose lease has lapsed cannot revive a backup", "[backup]") {
  const json::object job = StartBackup();
  RunBackups(1);
  client.before_change = [&] {
    Ok("StopBackupJob", job);
    RunBackups();
  };
  RunBackups();
  RunPrunes();
  CHECK(Now(job).at("State") == "ABORTED");
  CHECK(Count(backup_keys::kPoints) == 0);
  CHECK(StoredObjects() == 0);
}

TEST_CASE_METHOD(World, "disabling a vault's key stops its jobs", "[backup]") {
  services.root_key = &root;
  const std::string key = CreateKey();
  Ok("CreateBackupVault", {{"BackupVaultName", "Default"}, {"EncryptionKeyArn", key}});
  const json::object restore = StartRestore(Backup(), {});
  const json::object backup = StartBackup();
  Kms("DisableKey", {{"KeyId", key}});
  RunBackups();
  RunRestores();
  CHECK(Now(backup).at("State") == "FAILED");
  CHECK_THAT(TextOf(Now(restore), "StatusMessage"), Catch::Contains("is not enabled"));
}

TEST_CASE_METHOD(World, "a recovery point expires by its current lifecycle", "[backup]") {
  json::object backup = Backup({{"Lifecycle", {{"DeleteAfterDays", 1}}}});
  backup["Lifecycle"] = json::object{{"DeleteAfterDays", 3}};
  Ok("UpdateRecoveryPointLifecycle", backup);
  const auto points_after = [&](int64_t ms) {
    Pass(ms);
    RunJob(MakeExpireBackupsJob());
    return Count(backup_keys::kPoints);
  };
  clock.AdvanceMs(100 * kDay);  // one wrong clock deletes nothing
  CHECK(points_after(3 * kDay - kHour) == 1);
  StartRestore(backup, {});
  CHECK(points_after(2 * kHour) == 1);
  RunRestores();
  CHECK(points_after(0) == 0);
}

TEST_CASE_METHOD(World, "an attached recovery point is never deleted", "[backup]") {
  const json::object backup = Backup({{"Lifecycle", {{"DeleteAfterDays", 1}}}});
  auto manifest = OpenBackupStore(records, store, nullptr, client.signal)
                      .value()
                      .ReadManifest({source, TextOf(backup, "BackupJobId")})
                      .value();
  REQUIRE(ForgetRecoveryPoints(records, store).ok());
  Ok("DeleteBackupVault", backup);
  for (int i = 0; i < 2; ++i) REQUIRE(ImportRecoveryPoint(records, store, manifest).ok());
  Pass(2 * kDay);
  RunJob(MakeExpireBackupsJob());
  CHECK(ErrorCode("DeleteRecoveryPoint", backup) == "InvalidRequestException");
  CHECK(Ok("DescribeBackupVault", backup).at("NumberOfRecoveryPoints") == 1);
  manifest.mutable_file_system()->set_account("1/2");
  CHECK(absl::IsDataLoss(ImportRecoveryPoint(records, store, manifest)));
}

TEST_CASE_METHOD(World, "importing the own store revives no deleted point", "[backup]") {
  const json::object backup = Backup();
  const auto manifest = OpenBackupStore(records, store, nullptr, client.signal)
                            .value()
                            .ReadManifest({source, TextOf(backup, "BackupJobId")})
                            .value();
  REQUIRE(ForgetRecoveryPoints(records, store).ok());
  REQUIRE(ImportRecoveryPoint(records, store, manifest, /*attached=*/false).ok());
  Ok("DeleteRecoveryPoint", backup);
  REQUIRE(ImportRecoveryPoint(records, store, manifest, /*attached=*/false).ok());
  CHECK(Ok("DescribeBackupVault", backup).at("NumberOfRecoveryPoints") == 0);
}

}  // namespace openefs::control::backup_test
