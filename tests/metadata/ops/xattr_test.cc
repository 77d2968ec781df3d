// Extended attributes. The model test covers ordinary use.
#include <catch2/catch.hpp>

#include "common/limits.h"
#include "metadata/schema/xattrs.h"
#include "tests/metadata/ops/minor_two_shell.h"

namespace openefs::metadata::minor_two {
namespace {

TEST_CASE("4.2: extended attributes have modes and limits, and use space") {
  Shell shell(MakeMemoryKv());
  REQUIRE(shell.MakeFile("f") == pb::FS_OK);
  const auto run = [&](const pb::Operation& operation) {
    return On(shell, "f", operation).error();
  };
  const pb::Attributes before = shell.MustStat("f");
  CHECK(run(SetXattr("a", "", pb::SetXattr::REPLACE)) == pb::FS_NOXATTR);
  CHECK(run(SetXattr("a", "", pb::SetXattr::CREATE)) == pb::FS_OK);
  CHECK(run(SetXattr("a", "", pb::SetXattr::CREATE)) == pb::FS_EXIST);
  CHECK(run(GetXattr("a")) == pb::FS_OK);
  CHECK(run(GetXattr("b")) == pb::FS_NOXATTR);
  CHECK(shell.MustStat("f").change() == before.change() + 1);
  CHECK(shell.MustStat("f").mtime().nanoseconds() == before.mtime().nanoseconds());

  const std::string largest(kMaxXattrValueBytes, 'v');
  CHECK(run(SetXattr("", "")) == pb::FS_INVAL);
  CHECK(run(SetXattr(std::string("a\0b", 3), "")) == pb::FS_INVAL);
  CHECK(run(SetXattr(std::string(kMaxXattrNameBytes + 1, 'n'), "")) == pb::FS_NAMETOOLONG);
  CHECK(run(SetXattr("a", largest + "v")) == pb::FS_XATTR2BIG);
  for (const char* name : {"a", "b", "c", "c"}) CHECK(run(SetXattr(name, largest)) == pb::FS_OK);
  CHECK(run(SetXattr("d", largest)) == pb::FS_XATTR2BIG);
  CHECK(shell.MustStat("f").fs_bytes_used() == before.fs_bytes_used() + 3 * largest.size());
  for (uint32_t i = 3; i < kMaxXattrsPerFile; ++i) {
    REQUIRE(run(SetXattr(std::to_string(i), "")) == pb::FS_OK);
  }
  CHECK(run(SetXattr("d", "")) == pb::FS_XATTR2BIG);
  CHECK(XattrsOf(shell, "f").size() == kMaxXattrsPerFile);
  CHECK(shell.Check().Clean());
  CHECK(shell.Remove("f") == pb::FS_OK);
  CHECK(shell.Check().Clean());
}

TEST_CASE("4.2: permissions of extended attributes are those of Linux") {
  Shell shell(MakeMemoryKv());
  REQUIRE(shell.MakeFile("secret", 0600) == pb::FS_OK);
  REQUIRE(shell.MakeFile("open", 0666) == pb::FS_OK);
  REQUIRE(shell.Mkdir("tmp", 01777) == pb::FS_OK);
  REQUIRE(shell.Symlink("open", "link") == pb::FS_OK);
  REQUIRE(On(shell, "secret", SetXattr("a", "1")).error() == pb::FS_OK);
  CHECK(On(shell, "link", SetXattr("a", "1")).error() == pb::FS_PERM);
  shell.Become(1000, 1000);
  CHECK(On(shell, "secret", GetXattr("a")).error() == pb::FS_ACCESS);
  CHECK(On(shell, "secret", RemoveXattr("a")).error() == pb::FS_ACCESS);
  CHECK(On(shell, "secret", ListXattrs()).xattr_names().names_size() == 1);
  CHECK(On(shell, "tmp", SetXattr("a", "1")).error() == pb::FS_PERM);
  CHECK(On(shell, "open", SetXattr("a", "1")).error() == pb::FS_OK);
}

TEST_CASE("4.2: fsck and the purge of a file system know extended attributes") {
  auto engine = MakeMemoryKv();
  KvEngine& store = *engine;
  Shell shell(std::move(engine));
  REQUIRE(shell.Mkdir("d") == pb::FS_OK);
  for (const char* path : {"", "d"})
    REQUIRE(On(shell, path, SetXattr("a", "1")).error() == pb::FS_OK);
  SECTION("a row that no inode counts") {
    KvWrites stray;
    stray.emplace_back(keys::Xattr(kTestFs, GENERATE(as<InodeId>{}, kRootInode, 99), "b"), "2");
    REQUIRE(store.Write(stray).ok());
    const CheckReport report = CheckStore(*store.Snapshot());
    REQUIRE(report.problems.size() == 1);
    CHECK_THAT(report.problems.front(), Catch::Contains("extended attribute"));
  }
  SECTION("the purge") {
    pb::Operation purge;
    purge.mutable_purge_file_system()->set_fs_id(kTestFs);
    REQUIRE_FALSE(shell.Background(purge).purge().more());
    const Transaction rows(shell.machine().Snapshot());
    CHECK(KeysUnder(rows, keys::Prefix(kTestFs, KeyTag::kXattr)).empty());
  }
}

}  // namespace
}  // namespace openefs::metadata::minor_two
