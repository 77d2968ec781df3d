// Each job crashes after each of its calls to the metadata, and another process takes over.
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/backup/service/record_keys.h"
#include "control/file_systems/snapshots/jobs.h"
#include "control/health/status/record_check.h"
#include "tests/control/backup/service/world.h"

namespace openefs::control::backup_test {

TEST_CASE_METHOD(World, "a backup survives a crash at every step", "[backup]") {
  const bool incremental = GENERATE(false, true);
  json::object previous = Backup();
  int calls = 1;
  for (bool crashed = true; crashed; ++calls) {
    INFO("incremental " << incremental << ", call " << calls);
    const std::string name = absl::StrCat("d", calls);
    MakeDirectory(name);
    if (!incremental) Ok("DeleteRecoveryPoint", previous);
    const json::object job = StartBackup();
    crashed = CrashAfter(calls, [&] { RunBackups(); });
    const bool has_point = std::holds_alternative<ApiReply>(Run("DescribeRecoveryPoint", job));
    REQUIRE(has_point == (Now(job).at("State") == "COMPLETED"));
    if (incremental && has_point) Ok("DeleteRecoveryPoint", previous);
    RunPrunes();
    RunBackups();
    INFO(Now(job));
    REQUIRE(Now(job).at("State") == "COMPLETED");
    REQUIRE(Now(job).at("Incremental") == incremental);
    REQUIRE(HeldSnapshots() == 1);
    REQUIRE(Count(backup_keys::kBackupQueues) == 0);
    if (incremental && !has_point) Ok("DeleteRecoveryPoint", previous);
    RunPrunes();
    REQUIRE(Ok("DescribeBackupVault", job).at("NumberOfRecoveryPoints") == 1);

    const std::string copy = DestinationOf(StartRestore(job, {{"newFileSystem", "true"}}));
    RunRestores();
    REQUIRE((Has(copy, "a") && Has(copy, name) && !Has(copy, absl::StrCat("d", calls - 1))));
    Ok("DeleteFileSystem", {{"FileSystemId", copy}}, 204);
    RemoveDirectory(name);
    RunJob(MakeTendSnapshotsJob());
    previous = job;
  }
  CHECK(calls > 20);
}

TEST_CASE_METHOD(World, "a restore survives a crash at every step", "[backup]") {
  const bool is_new = GENERATE(true, false);
  CreateAccessPoint(source, "app");
  const json::object backup = Backup();
  int calls = 1;
  for (bool crashed = true; crashed; ++calls) {
    INFO("new file system " << is_new << ", call " << calls);
    const json::object job = StartRestore(backup, {{"newFileSystem", is_new ? "true" : "false"}});
    const std::string id = DestinationOf(job);
    const std::string path = TextOf(job, "Directory");
    RunRestores(0);
    crashed = CrashAfter(calls, [&] { RunJob(MakeRunRestoresJob(job_services)); });
    const bool completed = Now(job).at("Status") == "COMPLETED";
    if (is_new) REQUIRE(completed == (FileSystem(id).state() == pb::EFS_AVAILABLE));
    if (completed) REQUIRE((Has(id, path + "/a") && Has(id, path + "/b")));
    RunRestores();
    INFO(Now(job));
    REQUIRE(Now(job).at("Status") == "COMPLETED");
    REQUIRE((Has(id, path + "/a") && Has(id, path + "/b")));
    REQUIRE(FileSystem(id).access_points() == 1);
    if (is_new) Ok("DeleteFileSystem", {{"FileSystemId", id}}, 204);
  }
  CHECK(calls > 10);
  CHECK(CheckRecords(records).value().problems == std::vector<std::string>());
  Ok("DeleteRecoveryPoint", backup);  // no restore holds it any more
}

TEST_CASE_METHOD(World, "a rule starts each backup once despite a crash", "[backup]") {
  NewFileSystem({{"CreationToken", "one"}, {"Backup", true}});
  NewFileSystem({{"CreationToken", "two"}, {"Backup", true}});
  bool crashed = true;
  for (int calls = 1; crashed; ++calls) {
    Pass(3 * kDay);  // missed runs become one
    crashed = CrashAfter(calls, [&] { RunJob(MakeScheduleBackupsJob()); });
    RunJob(MakeScheduleBackupsJob());
    REQUIRE(Count(backup_keys::kBackupJobs) == 2 * static_cast<size_t>(calls));
  }
}

TEST_CASE_METHOD(World, "expired and stopped backups leave nothing despite a crash", "[backup]") {
  bool crashed = true;
  for (int calls = 1; crashed; ++calls) {
    INFO("call " << calls);
    Backup({{"Lifecycle", {{"DeleteAfterDays", 30}}}});
    const json::object stopped = StartBackup();
    RunBackups(1);
    Ok("StopBackupJob", stopped);
    REQUIRE(StoredObjects() > 0);
    Pass(31 * kDay);
    const auto clean_up = [&] {
      RunBackups();
      RunJob(MakeExpireBackupsJob());
      RunPrunes();
    };
    crashed = CrashAfter(calls, clean_up);
    clean_up();
    REQUIRE(StoredObjects() == 0);
    REQUIRE(HeldSnapshots() == 0);
    REQUIRE(Count("recovery-point") == 0);
    REQUIRE(Count("backup-") == 4);  // the store, its mark, the vault and the writer's tokens
  }
}

}  // namespace openefs::control::backup_test
