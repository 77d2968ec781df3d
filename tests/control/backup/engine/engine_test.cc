#include "control/cluster/keys/jobs.h"
#include "metadata/fsck/check.h"
#include "metadata/secrets/root_key_claim.h"
#include "tests/control/backup/engine/backup_scenario.h"
#include "tests/control/backup/engine/test_store.h"

namespace openefs::control::repository_testing {

TEST_CASE_METHOD(BackupScenario,
                 "backup engine: each point restores as it was, in steps of any size") {
  step_rows = GENERATE(1, 3, 1'000);
  repeat_steps = true;
  pb::BackupCheckpoint checkpoint;
  Must(BackUp("second", second, checkpoint));
  CHECK(checkpoint.progress().bytes() == 30'300);
  for (const char* into : {"", "restored"}) CHECK(Must(Restore("first", into)) == first_tree);
  DeletePoint("first");
  Must(RunPrune());
  for (const char* into : {"", "restored"}) CHECK(Must(Restore("second", into)) == second_tree);
  CHECK(metadata::CheckStore(*client.groups.namespaces.Snapshot()).problems ==
        std::vector<std::string>());
}

TEST_CASE_METHOD(BackupScenario,
                 "backup engine: a backup resumes after a crash at any store call") {
  const bool after_effect = GENERATE(false, true);
  if (GENERATE(false, true)) second.base_point.clear();
  int call = 1;
  for (bool crashed = true; crashed; ++call) {
    pb::BackupCheckpoint checkpoint;
    store->CrashAt(call, after_effect);
    const absl::Status status = BackUp("second", second, checkpoint);
    crashed = store->Recover();
    CHECK(IsRetryableBackupError(status) == crashed);
    if (!checkpoint.done()) CHECK(Must(repository.ListPoints()).size() == 1);
    Must(BackUp("second", second, checkpoint));
    CHECK(checkpoint.incremental() == !second.base_point.empty());
    Must(RunPrune());
    CHECK(Must(Restore("second")) == second_tree);
    DeletePoint("second");
  }
  CHECK(call > 10);
  CHECK(Must(Restore("first")) == first_tree);
}

TEST_CASE_METHOD(BackupScenario, "backup engine: a restore resumes after a failure of any call") {
  const std::string into = GENERATE(as<std::string>(), "", "restored");
  const bool in_store = GENERATE(false, true);
  int call = 0;
  const auto arm = [&] {
    if (in_store) return store->CrashAt(++call, false);
    client.calls_until_lost_reply = ++call;
  };
  do {
    CHECK(Must(Restore("first", into, arm)) == first_tree);
  } while (retried);
  CHECK(call > 10);
}

TEST_CASE_METHOD(BackupScenario, "backup engine: a truncation that changes only the inode holds") {
  step_rows = 1'000;
  const pb::FileRef file = MakeFile(root, "truncated", pb::REGULAR);
  for (uint64_t i = 0; i < 1'010; ++i)
    Must(files.Write(file, 100 * i, "too many extents to free at once"));
  const BackupTask whole = TaskFor(TakeSnapshot("whole"));
  pb::BackupCheckpoint full, incremental;
  Must(BackUp("whole", whole, full));
  for (const uint64_t size : {110, 5'000}) {
    pb::Operation resize;
    resize.mutable_set_attr()->mutable_change()->set_size(size);
    RunAt(file, resize);
  }
  Must(files.Write(file, 1'010, "new"));
  Must(BackUp("cut", TaskFor(TakeSnapshot("cut"), "whole", whole.snapshot), incremental));
  CHECK(incremental.progress().rows() < 10);
  CHECK(Verify("cut").damage() == "");
  for (const char* into : {"", "restored"}) CHECK(Must(Restore("cut", into)) == DescribeTree(root));
}

TEST_CASE_METHOD(BackupScenario, "backup engine: an unusable base makes the backup full") {
  SECTION("no manifest") { DeletePoint("first"); }
  SECTION("no snapshot") { second.base_snapshot = 999; }
  SECTION("another snapshot with the base's number") {
    second.base_snapshot = second.snapshot;
    second.base_snapshot_uuid = "taken after a recovery";
  }
  SECTION("a point of an earlier release") {
    DeletePoint("first");
    Publish("first", first_root);
    second.base_snapshot_uuid.clear();
  }
  SECTION("no tree") {
    for (const std::string& name : Objects()) Must(store->Delete(name));
  }
  pb::BackupCheckpoint checkpoint;
  Must(BackUp("second", second, checkpoint));
  CHECK_FALSE(checkpoint.incremental());
  CHECK(Must(Restore("second")) == second_tree);
}

TEST_CASE_METHOD(BackupScenario, "backup engine: a full store fails the backup and spares others") {
  store->full = true;
  pb::BackupCheckpoint checkpoint;
  const absl::Status status = BackUp("second", second, checkpoint);
  CHECK(absl::IsResourceExhausted(status));
  CHECK_FALSE(IsRetryableBackupError(status));
  CHECK(Must(Restore("first")) == first_tree);
}

TEST_CASE_METHOD(BackupScenario,
                 "backup engine: a restore that lacks any pack fails or lists a loss") {
  Must(RunPrune());
  for (const std::string& name : Objects()) {
    std::filesystem::rename(directory / name, directory / "aside");
    for (const char* into : {"", "restored"}) {
      const absl::Status status = Restore("first", into).status();
      CAPTURE(name, into, status);
      CHECK((status.ok() ? restored.lost_files().count() > 0 : absl::IsDataLoss(status)));
    }
    std::filesystem::rename(directory / "aside", directory / name);
  }
}

TEST_CASE_METHOD(BackupScenario, "backup engine: a restore by path copies only those paths") {
  step_rows = 1;
  paths = {"/outer/far", "/outer/inner/near"};
  const std::string tree = Must(Restore("first", "restored"));
  CHECK(std::ranges::count(tree, '\n') == 5);
  CHECK_THAT(tree, Catch::Contains("links 2 size 500000"));
  paths.push_back("/added");
  CHECK(absl::IsNotFound(Restore("first", "restored").status()));

  step_rows = 1'000;
  const auto onto_existing =
      RunRestoreStep(ContextFor(source), {"job", {kSourceId, "first"}, "outer"}, {});
  CHECK(absl::IsAlreadyExists(onto_existing.status()));
  CHECK(DescribeTree(root) == second_tree);
}

TEST_CASE_METHOD(EngineWorld, "backup stores: a store follows the root key, and has one writer") {
  const SealingKey old_key(std::string(32, 'o')), new_key(std::string(32, 'n'));
  Must(metadata::ClaimForRootKey(records, old_key));
  const std::string id = SetTestStore(records, directory / "store", &old_key);
  CHECK_FALSE(OpenBackupStore(records, id, &new_key, job.signal).ok());
  const auto rotation =
      MakeSealAnewJob(std::make_shared<SealingKey>(old_key.ReplacedBy(std::string(32, 'n'))), "");
  for (int round = 0; round < 5; ++round) Must(rotation->RunRound(job));
  Must(OpenBackupStore(records, id, &new_key, job.signal));

  const StoreAccess access{Must(FindBackupStore(records, id)).location()};
  const std::string key_file = directory / "store/recovery-key";
  CHECK(absl::IsFailedPrecondition(
      SetBackupStore(records, &new_key, "another", access, key_file).status()));
  Must(DetachBackupStore(records, id));
  CHECK(Must(records.Read(kCurrentBackupStore)).revision == 0);
  Must(AttachBackupStore(records, &new_key, Must(UnlockStore(access, key_file))));
  CHECK(absl::IsPermissionDenied(
      Must(OpenBackupStore(records, id, &new_key, job.signal)).DeletePoint({kSourceId, "any"})));
  std::filesystem::remove_all(directory / "store");
  CHECK(absl::IsUnavailable(OpenBackupStore(records, id, &new_key, job.signal).status()));
}

TEST_CASE_METHOD(BackupScenario,
                 "backup engine: a step that is out of time writes what it has read") {
  step_rows = 1'000;
  BackupEngineContext context = ContextFor(source);
  context.step_ms = 0;
  pb::RestoreCheckpoint checkpoint;
  while (checkpoint.progress().bytes() == 0)
    checkpoint = Must(RunRestoreStep(context, {"job", {kSourceId, "first"}, "copy"}, checkpoint));
  CHECK(checkpoint.progress().bytes() == checkpoint.progress().total_bytes());
}

}  // namespace openefs::control::repository_testing
