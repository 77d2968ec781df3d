// A file system with every kind of file, its first backup, and changes for a second one.
#pragma once

#include "control/backup/engine/verify.h"
#include "tests/control/backup/engine/engine_world.h"

namespace openefs::control::repository_testing {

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
    Must(BackUp("first", TaskFor(second.base_snapshot), checkpoint));
    first_root = checkpoint.root();

    Must(files.Remove(root, "removed"));
    Must(files.Write(sparse, 50'000, random.Bytes(30'000)));
    Must(files.Rename(outer, "device", inner, "moved"));
    Must(files.Write(MakeFile(root, "added", pb::REGULAR), 7, random.Bytes(300)));
    second_tree = DescribeTree(root);
    second = TaskFor(TakeSnapshot("second"), "first", second.base_snapshot);
  }

  static BackupTask TaskFor(uint64_t snapshot, const std::string& base_point = "",
                            uint64_t base = 0) {
    BackupTask task{kSourceId, snapshot, base_point, base};
    task.snapshot_uuid = absl::StrCat("uuid-", snapshot);
    task.base_snapshot_uuid = absl::StrCat("uuid-", base);
    return task;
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
    // "inner" and "added" have none, though the first is made below a default ACL.
    if (name == "outer" || name == "sparse" || name == "device") {
      const pb::Acls acls =
          acl::StoredAclsOfText("u::7,u:2:7,g::0,m::5,o::1,d:u::7,d:g::1,d:g:3:7,d:m::7,d:o::0");
      acl::SetAccessAcl(acls.access(), &file.record);
      if (type == pb::DIRECTORY) *file.record.mutable_default_acl() = acls.default_acl();
    }
    pb::FileRef made = Must(files.Create(parent, name, file.record));
    Must(files.SetAttributes(made, file));
    return made;
  }

  BackupEngineContext ContextFor(FileSystemId fs) {
    return {job, repository, fs, home, step_rows, step_rows * 10'000};
  }

  absl::Status BackUp(const std::string& id, const BackupTask& task,
                      pb::BackupCheckpoint& checkpoint) {
    pb::BackupManifest manifest;
    manifest.set_id(id);
    manifest.mutable_file_system()->set_id(kSourceId);
    for (;; checkpoint.set_done(false)) {
      while (!checkpoint.done()) {
        OPENEFS_ASSIGN_OR_RETURN(checkpoint, RunBackupStep(ContextFor(source), task, checkpoint));
      }
      OPENEFS_ASSIGN_OR_RETURN(published, FinishBackup(ContextFor(source), checkpoint, manifest));
      if (published.has_value()) return absl::OkStatus();
    }
  }

  pb::VerifyCheckpoint Verify(const std::string& id, VerifyTask task = {}) const {
    task.point = {kSourceId, id};
    task.step_rows = step_rows;
    pb::VerifyCheckpoint checkpoint;
    while (!checkpoint.done()) checkpoint = Must(RunVerifyStep(repository, task, checkpoint));
    return checkpoint;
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
    restored = checkpoint;
    if (checkpoint.lost_files().count() == 0)
      CHECK(checkpoint.progress().bytes() == checkpoint.progress().total_bytes());
    const pb::FileRef top = Must(FilesOf(fs).Root());
    return DescribeTree(into.empty() ? top : Must(FilesOf(fs).Lookup(top, into)));
  }

  const FileSystemId source = MakeFileSystem(kSourceId);
  const FileOperations files = FilesOf(source);
  const pb::FileRef root = Must(files.Root());
  BackupTask second{.file_system = kSourceId, .base_point = "first"};
  pb::TreeEntry first_root;
  std::optional<pb::BackupManifest> published;  // by the last backup
  pb::RestoreCheckpoint restored;               // of the last restore
  metadata::DataHome home;
  std::string first_tree, second_tree;
  std::vector<std::string> paths;
  uint64_t step_rows = 8;
  bool repeat_steps = false;  // as if each checkpoint were lost once
  bool retried = false;
};

}  // namespace openefs::control::repository_testing
