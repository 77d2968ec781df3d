// What snapshots hold and cost, and their limits.
#include <catch2/catch.hpp>
#include <set>

#include "absl/strings/str_cat.h"
#include "common/snapshots.h"
#include "metadata/rules.h"
#include "metadata/schema/versions.h"
#include "metadata/service/growth.h"
#include "metadata/state/budget.h"
#include "tests/metadata/snapshots/support.h"

namespace openefs::metadata {
namespace {

struct Holding {
  std::string Fill(const std::string& path, uint32_t extents, uint32_t length) {
    REQUIRE(shell.MakeFile(path) == pb::FS_OK);
    std::string all, bytes;
    for (uint32_t i = 0; i < extents; ++i, all += bytes)
      REQUIRE(shell.WriteBlob(path, all.size(), length, &bytes) == pb::FS_OK);
    return all;
  }

  bool Reads(const std::string& path, const std::string& expected) {
    std::string bytes;
    return shell.ReadFile(path, 0, 8 << 20, &bytes) == pb::FS_OK && bytes == expected;
  }

  size_t Garbage() {
    return KeysUnder(Transaction(kv->Snapshot()),
                     keys::Prefix(keys::kClusterWide, KeyTag::kCollectQueue))
        .size();
  }

  std::unique_ptr<KvEngine> engine = MakeMemoryKv();
  KvEngine* const kv = engine.get();
  Shell shell{std::move(engine)};
};

TEST_CASE_METHOD(Holding, "snapshots: space comes back with the last one that has it") {
  const std::string bytes = Fill("f", 600, 10);
  const uint64_t whole = TakeSnapshot(shell, "whole");
  REQUIRE(shell.Truncate("f", 15) == pb::FS_OK);
  const uint64_t cut = TakeSnapshot(shell, "cut");  // it has dead extents
  REQUIRE(CountTestFsRows(shell, KeyTag::kExtent) == 600);
  REQUIRE(shell.Remove("f") == pb::FS_OK);
  shell.check_every_entry = true;
  shell.PurgeAll();
  CHECK(Reads(".snapshot/cut/f", bytes.substr(0, 15)));
  DropSnapshot(shell, cut);
  CHECK(PurgeSnapshots(shell) == 3);
  CHECK(Reads(".snapshot/whole/f", bytes));
  CHECK(UsageOfTestFs(shell).snapshot_bytes() == 6'000);
  CHECK(Garbage() == 0);
  DeleteSnapshot(shell, whole);
  CHECK(UsageOfTestFs(shell).snapshot_bytes() == 0);
  CHECK(Garbage() == 600);
}

TEST_CASE_METHOD(Holding, "snapshots: temporary files leave no versions") {
  TakeSnapshot(shell, "old");
  for (const char* name : {"early", "late"}) Fill(name, 2, 10);
  REQUIRE(shell.Remove("early") == pb::FS_OK);
  const uint64_t brief = TakeSnapshot(shell, "");
  REQUIRE(shell.Remove("late") == pb::FS_OK);
  DeleteSnapshot(shell, brief);
  CHECK(CountTestFsRows(shell, KeyTag::kVersion) == 1);  // the root's inode
  CHECK(Garbage() == 4);
}

TEST_CASE_METHOD(Holding, "snapshots: they follow class moves and new keys without a copy") {
  std::string bytes = Fill("f", 3, 400'000);
  REQUIRE(shell.WriteInline("f", bytes.size(), "tail") == pb::FS_OK);
  bytes += "tail";
  TakeSnapshot(shell, "s");
  shell.check_every_entry = true;
  CHECK(MoveAllToInfrequentAccess(shell) == 2);
  CHECK(RotateDataKey(shell) == 2);
  CHECK(shell.MustStat("f").ia_bytes() == bytes.size());
  CHECK(UsageOfTestFs(shell).snapshot_bytes() == 0);
  CHECK(Garbage() == 5);
  REQUIRE(shell.Remove("f") == pb::FS_OK);
  CHECK(UsageOfTestFs(shell).snapshot_ia_bytes() == std::ssize(bytes));
  CHECK(Reads(".snapshot/s/f", bytes));
}

TEST_CASE_METHOD(Holding, "snapshots: a listing resumes among entries that only others have") {
  for (uint64_t i = 0; i <= kPauseRows; ++i)
    REQUIRE(shell.Symlink("x", absl::StrCat(i)) == pb::FS_OK);
  TakeSnapshot(shell, "full");
  for (uint64_t i = 0; i < kPauseRows; ++i) REQUIRE(shell.Remove(absl::StrCat(i)) == pb::FS_OK);
  TakeSnapshot(shell, "sparse");
  pb::SegmentRequest request = shell.At(".snapshot/sparse");
  request.add_operations()->mutable_read_dir();
  CHECK(shell.Read(request).results(3).read_dir().resume_cookie() != 0);
  CHECK(shell.List(".snapshot/sparse").entries.size() == 1);
}

TEST_CASE_METHOD(Holding, "snapshots: there are 1,024 with a name and a file id of their own") {
  REQUIRE(shell.MakeFile("f") == pb::FS_OK);
  for (int i = 0; i < kMaxNamedSnapshots; ++i) {
    REQUIRE(shell.WriteInline("f", 0, absl::StrCat(1'000 + i)) == pb::FS_OK);
    TakeSnapshot(shell, absl::StrCat(i));
    if (i != 0) continue;
    for (int j = 0; j < 1'500; ++j) DeleteSnapshot(shell, TakeSnapshot(shell, ""));  // slots wrap
  }
  CHECK(TryToTakeSnapshot(shell, "more").error() == pb::FS_DQUOT);
  CHECK(TryToTakeSnapshot(shell, "7").error() == pb::FS_EXIST);
  CHECK(TryToTakeSnapshot(shell, "a/b").error() == pb::FS_BADNAME);
  CHECK(TryToTakeSnapshot(shell, "").error() == pb::FS_OK);
  std::set<uint64_t> ids;
  for (const auto& entry : shell.List(".snapshot", 2'000).entries)
    ids.insert(FileIdOf(entry.file()));
  CHECK(std::ssize(ids) == kMaxNamedSnapshots);
  for (const int i : {0, 500, 1'023})
    CHECK(Reads(absl::StrCat(".snapshot/", i, "/f"), absl::StrCat(1'000 + i)));
  RequireCleanStore(shell);
}

TEST_CASE_METHOD(Holding, "snapshots: on full disks they go, and only then files") {
  const auto on_full_disks = [&](const pb::Operation& operation) {
    pb::SegmentRequest request = shell.At("");
    request.set_fs_id(kTestFs);
    *request.add_operations() = operation;
    if (MayGrow(request)) RefuseGrowth(kv->Snapshot(), kNewestRules, &request);
    return Shell::ErrorOf(shell.Apply(request));
  };
  Fill("f", 1, 10);
  pb::Operation begin, remove, drop, purge;
  begin.mutable_begin_snapshot()->set_uuid("u");
  remove.mutable_remove()->set_name("f");
  drop.mutable_drop_snapshot()->set_number(TakeSnapshot(shell, "s"));
  purge.mutable_purge_snapshot()->set_number(drop.drop_snapshot().number());
  for (const auto& operation : {begin, remove}) CHECK(on_full_disks(operation) == pb::FS_NOSPC);
  for (const auto& operation : {drop, purge, remove}) CHECK(on_full_disks(operation) == pb::FS_OK);
}

TEST_CASE_METHOD(Holding, "snapshots: they go with their file system") {
  for (const char* name : {"f", "g"}) {
    Fill(name, 200, 10);
    TakeSnapshot(shell, name);
    REQUIRE(shell.Remove(name) == pb::FS_OK);
  }
  pb::Stateid open;
  pb::FileRef file;
  REQUIRE(shell.OpenFile(".snapshot/f/f", 1, &open, &file) == pb::FS_OK);
  pb::Operation purge;
  purge.mutable_purge_file_system()->set_fs_id(kTestFs);
  while (shell.Background(purge).purge().more()) RequireCleanStore(shell);
  CHECK(KeysUnder(Transaction(kv->Snapshot()), EncodeU64(kTestFs)).empty());
  CHECK(Garbage() == 400);
}

TEST_CASE_METHOD(Holding, "snapshots: fsck finds a row that is lost or damaged") {
  Fill("f", 2, 10);
  TakeSnapshot(shell, "s");
  REQUIRE(shell.Remove("f") == pb::FS_OK);
  const Transaction sound(kv->Snapshot());
  const auto rows = FirstKeys(sound, keys::SnapshotHead(kTestFs),
                              keys::Prefix(kTestFs, KeyTag::kXattr), SIZE_MAX);
  REQUIRE(rows.size() == 2 + 2 * 6);
  for (const std::string& key : rows) {
    std::string value;
    REQUIRE(sound.Get(key, &value));
    for (const auto& damage : std::vector<std::optional<std::string>>{{}, "", "\x01\xff", value}) {
      REQUIRE(kv->Write({{key, damage}}).ok());
      CHECK(shell.Check().Clean() == (damage == value));
    }
  }
}

}  // namespace
}  // namespace openefs::metadata
