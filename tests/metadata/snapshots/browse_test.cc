// What clients see under `.snapshot`.
#include <catch2/catch.hpp>
#include <set>

#include "absl/strings/str_cat.h"
#include "common/snapshots.h"
#include "metadata/rules.h"
#include "tests/metadata/snapshots/support.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata {
namespace {

// d/e/f has "old" in the snapshot s, and "new" now.
struct Browsing {
  Browsing() {
    for (const char* path : {"d", "d/e"}) REQUIRE(shell.Mkdir(path) == pb::FS_OK);
    REQUIRE(shell.MakeFile("d/e/f") == pb::FS_OK);
    REQUIRE(shell.WriteInline("d/e/f", 0, "old") == pb::FS_OK);
    number = TakeSnapshot(shell, "s");
    REQUIRE(shell.WriteInline("d/e/f", 0, "new") == pb::FS_OK);
    shell.check_every_entry = true;
  }

  std::string Cat(const std::string& path) {
    std::string bytes;
    const pb::FsError error = shell.ReadFile(path, 0, 100, &bytes);
    return error == pb::FS_OK ? bytes : pb::FsError_Name(error);
  }

  pb::SegmentResponse RunAt(const pb::FileRef& file, const pb::Operation& operation) {
    pb::SegmentRequest request = shell.At("");
    request.mutable_slot()->set_session_id(shell.SessionId());
    request.mutable_slot()->set_slot(1);
    request.mutable_slot()->set_sequence_id(static_cast<uint32_t>(shell.next_index));
    *request.add_operations() = testing::PutFile(file);
    *request.add_operations() = operation;
    return shell.Apply(request);
  }

  void SwitchDirectory(bool enabled) {
    pb::Operation set;
    set.mutable_set_snapshot_directory()->set_enabled(enabled);
    REQUIRE(RunInTestFs(shell, set).error() == pb::FS_OK);
  }

  Shell shell{MakeMemoryKv()};
  uint64_t number = 0;
};

TEST_CASE_METHOD(Browsing, "snapshots: each directory shows the named ones that have it") {
  for (const char* path : {".snapshot/s/d/e/f", "d/.snapshot/s/e/f", "d/e/.snapshot/s/f"})
    CHECK(Cat(path) == "old");
  CHECK(Cat("d/e/f") == "new");
  CHECK(Cat("d/.snapshot/e/f") == "FS_NOENT");
  CHECK(Cat(".snapshot/s/.snapshot") == "FS_NOENT");
  CHECK(shell.List("d").entries.size() == 1);

  REQUIRE(shell.Mkdir("young") == pb::FS_OK);
  TakeSnapshot(shell, "");
  CHECK(shell.List("young/.snapshot").entries.empty());
  const uint64_t change = shell.MustStat("young/.snapshot").change();
  TakeSnapshot(shell, "t");
  CHECK(shell.MustStat("young/.snapshot").change() > change);
  const auto entries = shell.List("young/.snapshot").entries;
  REQUIRE(entries.size() == 1);
  CHECK(entries[0].attributes().file().DebugString() ==
        shell.MustStat("young/.snapshot/t").file().DebugString());

  std::set<uint64_t> ids;
  for (const char* path : {"d", "d/.snapshot", "d/.snapshot/s", "d/.snapshot/t"})
    CHECK(ids.insert(FileIdOf(shell.MustStat(path).file())).second);
}

TEST_CASE_METHOD(Browsing, "snapshots: the way up leads back, and not out of an access point") {
  pb::Operation up;
  *up.mutable_lookup_parent()->mutable_root() = shell.MustStat("d").file();
  pb::FileRef at = shell.MustStat("d/.snapshot/s/e").file();
  for (const char* path : {"d/.snapshot/s", "d/.snapshot", "d"}) {
    at = RunAt(at, up).registers().current();
    CHECK(at.DebugString() == shell.MustStat(path).file().DebugString());
  }
  CHECK(Shell::ErrorOf(RunAt(at, up)) == pb::FS_NOENT);
}

TEST_CASE_METHOD(Browsing, "snapshots: they keep their permissions, behind those of today") {
  REQUIRE(shell.Chmod("d/e/f", 0600) == pb::FS_OK);
  TakeSnapshot(shell, "t");
  REQUIRE(shell.Chmod("d", 0700) == pb::FS_OK);
  shell.Become(7, 7);
  CHECK(Cat(".snapshot/s/d/e/f") == "old");
  CHECK(Cat(".snapshot/t/d/e/f") == "FS_ACCESS");
  CHECK(Cat("d/.snapshot/s/e/f") == "FS_ACCESS");
}

TEST_CASE_METHOD(Browsing, "snapshots: nothing in them changes") {
  const std::string file = "d/.snapshot/s/e/f";
  pb::Stateid open;
  pb::FileRef opened;
  CHECK(shell.WriteInline(file, 0, "x") == pb::FS_ROFS);
  CHECK(shell.Truncate(file, 0) == pb::FS_ROFS);
  CHECK(shell.Remove(file) == pb::FS_ROFS);
  CHECK(shell.OpenFile(file, 3, &open, &opened) == pb::FS_ROFS);
  CHECK(shell.Rename(file, "g") == pb::FS_ROFS);
  CHECK(shell.Rename("d/e/f", file) == pb::FS_ROFS);
  CHECK(shell.Link(file, "g") == pb::FS_XDEV);
  CHECK(shell.AccessOf(file, 0x0d) == 0x01);
  CHECK(shell.MakeFile("d/.snapshot/g") == pb::FS_ROFS);
  CHECK(shell.Chmod("d/.snapshot", 0777) == pb::FS_ROFS);
  CHECK(shell.Remove("d/.snapshot") == pb::FS_ROFS);
  CHECK(shell.Rename("d/e", ".snapshot") == pb::FS_ROFS);
  CHECK(shell.Mkdir(".snapshot") == pb::FS_EXIST);
  CHECK(shell.MakeFile(".snapshot") == pb::FS_EXIST);
  CHECK(shell.Link("d/e/f", ".snapshot") == pb::FS_EXIST);
  for (const char* path : {".snapshot", ".snapshot/s"})
    CHECK(shell.OpenFile(path, 1, &open, &opened) == pb::FS_ISDIR);
}

TEST_CASE_METHOD(Browsing, "snapshots: their opens and locks are apart, and end with them") {
  pb::Stateid old_open, live_open;
  pb::FileRef old_file, live_file;
  REQUIRE(shell.OpenFile(".snapshot/s/d/e/f", 1, &old_open, &old_file) == pb::FS_OK);
  REQUIRE(shell.OpenFile("d/e/f", 3, &live_open, &live_file) == pb::FS_OK);
  CHECK(Shell::ErrorOf(RunAt(live_file, testing::LockNew(live_open, "a", true, 0, 9))) ==
        pb::FS_OK);
  CHECK(Shell::ErrorOf(RunAt(old_file, testing::LockNew(old_open, "b", false, 0, 9))) == pb::FS_OK);
  CHECK(shell.CloseFile(live_file, old_open) == pb::FS_BAD_STATEID);
  REQUIRE(shell.CloseFile(live_file, live_open) == pb::FS_OK);
  REQUIRE(shell.Remove("d/e/f") == pb::FS_OK);
  CHECK(CountTestFsRows(shell, KeyTag::kOrphan) == 0);
  DeleteSnapshot(shell, number);
  CHECK(shell.CloseFile(old_file, old_open) == pb::FS_STALE);
  CHECK(shell.Check().states == 0);
}

TEST_CASE_METHOD(Browsing, "snapshots: the directory can be switched off, and a real entry wins") {
  const pb::FileRef inside = shell.MustStat(".snapshot/s/d").file();
  SwitchDirectory(false);
  CHECK(Cat(".snapshot") == "FS_NOENT");
  CHECK(Shell::ErrorOf(RunAt(inside, testing::GetFile())) == pb::FS_STALE);
  REQUIRE(shell.Link("d/e/f", ".snapshot") == pb::FS_OK);
  SwitchDirectory(true);
  CHECK(Cat(".snapshot") == "new");
  REQUIRE(shell.Remove(".snapshot") == pb::FS_OK);
  CHECK(Cat(".snapshot/s/d/e/f") == "old");
}

TEST_CASE("snapshots: the name is not reserved before the upgrade") {
  testing::TestGroup group(kTestGroup, kRulesSnapshots - 1);
  CHECK(group.Run({testing::PutRoot(), testing::Lookup(".snapshot")}).error() == pb::FS_NOENT);
  testing::TestClient(&group, "host").MustOpen(".snapshot");
}

}  // namespace
}  // namespace openefs::metadata
