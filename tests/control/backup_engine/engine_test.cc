#include "control/keys/jobs.h"
#include "metadata/client/root_key_claim.h"
#include "metadata/fsck/check.h"
#include "tests/control/backup_engine/engine_world.h"
#include "tests/control/backup_engine/test_store.h"

namespace openefs::control::repository_testing {
namespace {

// The point "first" is complete. The source has changed since, and `second` is ready to run.
struct BackupScenario : EngineWorld {
  BackupScenario() {
    const pb::FileRef outer = MakeFile(root, "outer", pb::DIRECTORY);
    const pb::FileRef inner = MakeFile(outer, "inner", pb::DIRECTORY);
    const pb::FileRef sparse = MakeFile(inner, "sparse", pb::REGULAR);
    for (const uint64_t offset : {100, 50'000, 400'000})
      Must(files.Write(sparse, offset, random.Bytes(30'000)));
    Must(files.Link(sparse, inner, "near"));
    Must(files.Write(MakeFile(root, "removed", pb::REGULAR), 0, "small"));
    MakeFile(outer, "\xff symlink", pb::SYMLINK);
    MakeFile(outer, "device", pb::CHARACTER_DEVICE);
    Must(files.Link(sparse, outer, "far"));
    first_tree = DescribeTree(root);
    second.base_snapshot = TakeSnapshot("first");
    pb::BackupCheckpoint checkpoint;
    Must(BackUp("first", {kSourceId, second.base_snapshot}, checkpoint));

    Must(files.Remove(root, "removed"));
    Must(files.Write(sparse, 50'000, random.Bytes(30'000)));
    Must(files.Rename(outer, "device", inner, "moved"));
    Must(files.Write(MakeFile(root, "added", pb::REGULAR), 7, random.Bytes(300)));
    second_tree = DescribeTree(root);
    second.snapshot = TakeSnapshot("second");
  }

  pb::FileRef MakeFile(const pb::FileRef& parent, const std::string& name, pb::FileType type) {
    BackedUpFile file;
    file.record.set_type(type);
    file.record.set_mode(06751);
    file.record.set_uid(random.Next64() % 1'000);
    file.record.set_gid(random.Next64() % 1'000);
    file.record.set_size(500'000);
    file.record.set_symlink_target("../target");
    file.record.mutable_device()->set_major(7);
    file.record.mutable_atime()->set_nanoseconds(random.Next64() % 1'000);
    if (type == pb::REGULAR || type == pb::DIRECTORY)
      file.xattrs = {{"empty", ""}, {"large", random.Bytes(5'000)}};
    pb::FileRef made = Must(files.Create(parent, name, file.record));
    Must(files.SetAttributes(made, file));
    return made;
  }

  BackupEngineContext ContextFor(FileSystemId fs) {
    return {job, repository, fs, {}, step_rows, step_rows * 10'000};
  }

  absl::Status BackUp(const std::string& id, const BackupTask& task,
                      pb::BackupCheckpoint& checkpoint) {
    while (!checkpoint.done()) {
      const auto next = RunBackupStep(ContextFor(source), task, checkpoint);
      if (!next.ok()) return next.status();
      checkpoint = *next;
    }
    pb::BackupManifest manifest;
    manifest.set_id(id);
    manifest.mutable_file_system()->set_id(kSourceId);
    return PublishBackup(repository, checkpoint, manifest);
  }

  // Into a new file system, which it describes. `arm` starts a fault, and one retry is allowed.
  absl::StatusOr<std::string> Restore(
      const std::string& id, const std::string& into = "",
      const std::function<void()>& arm = [] {}) {
    const std::string name = absl::StrCat("fs-", absl::Hex(random.Next64(), absl::kZeroPad17));
    const FileSystemId fs = MakeFileSystem(name);
    const RestoreTask task{name, {kSourceId, id}, into, paths, efs_keys::kUsualAccount, name};
    arm();
    retried = false;
    pb::RestoreCheckpoint checkpoint;
    while (!checkpoint.done()) {
      if (repeat_steps) Must(RunRestoreStep(ContextFor(fs), task, checkpoint));
      const auto next = RunRestoreStep(ContextFor(fs), task, checkpoint);
      if (next.ok()) {
        checkpoint = *next;
        continue;
      }
      if (!IsRetryableBackupError(next.status()) || std::exchange(retried, true))
        return next.status();
      store->Recover();
    }
    retried |= store->Recover();
    client.calls_until_lost_reply = -1;
    CHECK(checkpoint.progress().rows() == checkpoint.progress().total_rows());
    CHECK(checkpoint.progress().bytes() == checkpoint.progress().total_bytes());
    const pb::FileRef top = Must(FilesOf(fs).Root());
    return DescribeTree(into.empty() ? top : Must(FilesOf(fs).Lookup(top, into)));
  }

  const FileSystemId source = MakeFileSystem(kSourceId);
  const FileOperations files = FilesOf(source);
  const pb::FileRef root = Must(files.Root());
  BackupTask second{.file_system = kSourceId, .base_point = "first"};
  std::string first_tree, second_tree;
  std::vector<std::string> paths;
  uint64_t step_rows = 8;
  bool repeat_steps = false;  // as if each checkpoint were lost once
  bool retried = false;
};

}  // namespace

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
  const BackupTask whole{kSourceId, TakeSnapshot("whole")};
  pb::BackupCheckpoint full, incremental;
  Must(BackUp("whole", whole, full));
  for (const uint64_t size : {110, 5'000}) {
    pb::Operation resize;
    resize.mutable_set_attr()->mutable_change()->set_size(size);
    RunAt(file, resize);
  }
  Must(files.Write(file, 1'010, "new"));
  Must(BackUp("cut", {kSourceId, TakeSnapshot("cut"), "whole", whole.snapshot}, incremental));
  CHECK(incremental.progress().rows() < 10);
  for (const char* into : {"", "restored"}) CHECK(Must(Restore("cut", into)) == DescribeTree(root));
}

TEST_CASE_METHOD(BackupScenario, "backup engine: an unusable base makes the backup full") {
  SECTION("no manifest") { DeletePoint("first"); }
  SECTION("no snapshot") { second.base_snapshot = 999; }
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

TEST_CASE_METHOD(BackupScenario, "backup engine: a restore that lacks any pack never completes") {
  Must(RunPrune());
  for (const std::string& name : Objects()) {
    std::filesystem::rename(directory / name, directory / "aside");
    for (const char* into : {"", "restored"})
      CHECK(absl::IsDataLoss(Restore("first", into).status()));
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

}  // namespace openefs::control::repository_testing
