// Unlinked files of clients that lost their state without having closed them.
#include <catch2/catch.hpp>

#include "metadata/fsck/check.h"
#include "metadata/schema/keys.h"
#include "metadata/state/orphans.h"
#include "tests/metadata/state/data_operations.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

// A round of the job.
bool Purge(TestGroup* group) {
  pb::Operation purge;
  purge.mutable_purge_orphans()->set_max_extents(1'000);
  const pb::OperationResult result = group->Run({purge});
  REQUIRE(result.error() == pb::FS_OK);
  return result.purge().more();
}

size_t Inodes(TestGroup* group) {
  return group->CountKeys(kFs, static_cast<uint8_t>(KeyTag::kInode)) - 1;  // without the root
}

size_t Kept(TestGroup* group) {
  return group->CountKeys(0, static_cast<uint8_t>(KeyTag::kKeptOrphan));
}

void RequireSound(TestGroup* group) {
  for (const std::string& problem : CheckStore(*group->Snapshot()).problems) FAIL_CHECK(problem);
}

// A file without a name, whose client has lost its state to another host of the same name.
struct Fixture {
  Fixture() {
    TestClient before(&group, "host", 1);
    const pb::Stateid open = before.MustOpen("f");
    file = before.Last({Lookup("f"), GetFile()}).file();
    REQUIRE(before.Last({Lookup("f"), Write(open, "data")}).error() == pb::FS_OK);
    REQUIRE(before.Last({Remove("f")}).error() == pb::FS_OK);
    TestClient other(&group, "host", 2);
    REQUIRE(before.Last({PutFile(file)}).error() == pb::FS_BADSESSION);
    RequireSound(&group);
  }

  TestGroup group;
  pb::FileRef file;
};

}  // namespace

TEST_CASE("a client that lost its state finds its unlinked file again, and keeps it past the day") {
  Fixture f;
  f.group.AdvanceMs(kKeepOrphansMs - 1);
  CHECK_FALSE(Purge(&f.group));
  TestClient again(&f.group, "host", 1);
  const pb::OperationResult opened = again.Last({PutFile(f.file), OpenCurrent(3, "o")});
  REQUIRE(opened.error() == pb::FS_OK);
  RequireSound(&f.group);
  f.group.AdvanceMs(10 * kKeepOrphansMs);  // it is open, however long
  CHECK_FALSE(Purge(&f.group));
  const pb::OperationResult read = again.Last({PutFile(f.file), Read(opened.open().stateid())});
  REQUIRE(read.error() == pb::FS_OK);
  CHECK(read.read_plan().pieces(0).inline_data() == "data");
  REQUIRE(again.Last({PutFile(f.file), Close(opened.open().stateid())}).error() == pb::FS_OK);
  CHECK(Inodes(&f.group) == 0);
  CHECK(Kept(&f.group) == 0);
  RequireSound(&f.group);
}

TEST_CASE("an unlinked file that nobody comes back for goes after a day") {
  Fixture f;
  f.group.AdvanceMs(kKeepOrphansMs - 100);
  CHECK_FALSE(Purge(&f.group));
  CHECK(Inodes(&f.group) == 1);
  f.group.AdvanceMs(100);
  CHECK_FALSE(Purge(&f.group));
  CHECK(Inodes(&f.group) == 0);
  CHECK(Kept(&f.group) == 0);
  RequireSound(&f.group);
}

TEST_CASE("a file that is lost twice is kept for a day from the second time") {
  Fixture f;
  f.group.AdvanceMs(kKeepOrphansMs / 2);
  {
    TestClient again(&f.group, "host", 1);
    REQUIRE(again.Last({PutFile(f.file), OpenCurrent(3, "o")}).error() == pb::FS_OK);
    TestClient other(&f.group, "host", 2);
  }
  CHECK(Kept(&f.group) == 1);
  f.group.AdvanceMs(kKeepOrphansMs - 1);
  CHECK_FALSE(Purge(&f.group));
  CHECK(Inodes(&f.group) == 1);
  f.group.AdvanceMs(1);
  CHECK_FALSE(Purge(&f.group));
  CHECK(Inodes(&f.group) == 0);
}

namespace {

// Two clients have a file without a name open, and one of them has lost its state.
struct SharedFixture {
  explicit SharedFixture(uint32_t rules = kRulesStaleOrphans - 1)
      : group(kFirstNamespaceGroup, rules) {
    lost.MustOpen("f");
    open = live.MustOpen("f");
    file = live.Last({Lookup("f"), GetFile()}).file();
    REQUIRE(live.Last({Remove("f")}).error() == pb::FS_OK);
    pb::Operation expire;
    expire.mutable_expire_client()->set_client_id(lost.id());
    REQUIRE(group.Run({expire}).error() == pb::FS_OK);
    RequireSound(&group);
  }
  void CloseLive() {
    REQUIRE(live.Last({PutFile(file), Close(open)}).error() == pb::FS_OK);
    RequireSound(&group);
  }

  TestGroup group;
  TestClient lost{&group, "lost"};
  TestClient live{&group, "live"};
  pb::Stateid open;
  pb::FileRef file;
};

}  // namespace

TEST_CASE(
    "below version 30, a lost unlinked file is there for its client though another one closes it") {
  SharedFixture f;
  f.CloseLive();
  TestClient again(&f.group, "lost", 2);
  const pb::OperationResult opened = again.Last({PutFile(f.file), OpenCurrent(3, "o")});
  REQUIRE(opened.error() == pb::FS_OK);
  REQUIRE(again.Last({PutFile(f.file), Close(opened.open().stateid())}).error() == pb::FS_OK);
  f.group.AdvanceMs(kKeepOrphansMs);
  CHECK_FALSE(Purge(&f.group));
  CHECK(Inodes(&f.group) == 0);
  CHECK(Kept(&f.group) == 0);
}

TEST_CASE(
    "below version 30, a client that comes back to an unlinked file does not end another one's "
    "day") {
  SharedFixture f;
  for (const char* name : {"live", "lost"}) {
    TestClient again(&f.group, name, 2);
    const pb::OperationResult opened = again.Last({PutFile(f.file), OpenCurrent(3, "o")});
    REQUIRE(opened.error() == pb::FS_OK);
    REQUIRE(again.Last({PutFile(f.file), Close(opened.open().stateid())}).error() == pb::FS_OK);
  }
  RequireSound(&f.group);
}

TEST_CASE("below version 30, a file with a revoked delegation outlives its name by a day") {
  constexpr uint32_t kLeaseMs = 60'000;
  TestGroup group(kFirstNamespaceGroup, kRulesStaleOrphans - 1);
  TestClient holder(&group, "holder"), other(&group, "other");
  REQUIRE(other.Last({Lookup("f"), Close(other.MustOpen("f"))}).error() == pb::FS_OK);
  const pb::FileRef file = other.Last({Lookup("f"), GetFile()}).file();
  pb::Operation ask = Open("f", 1, "o");
  ask.mutable_open()->set_delegate_for_ms(kLeaseMs);
  ask.mutable_open()->set_wants_delegation(true);
  const pb::OpenResult opened = holder.Last({ask}).open();
  REQUIRE(opened.has_delegation());
  REQUIRE(holder.Last({PutFile(file), Close(opened.stateid())}).error() == pb::FS_OK);
  REQUIRE(other.Last({Remove("f")}).error() == pb::FS_DELAY);
  group.AdvanceMs(kLeaseMs);
  REQUIRE(other.Last({Remove("f")}).error() == pb::FS_OK);
  RequireSound(&group);
  const pb::OperationResult again = holder.Last({PutFile(file), OpenCurrent(1, "o")});
  REQUIRE(again.error() == pb::FS_OK);
  REQUIRE(holder.Last({PutFile(file), Close(again.open().stateid())}).error() == pb::FS_OK);
  group.AdvanceMs(kKeepOrphansMs);
  CHECK_FALSE(Purge(&group));
  CHECK(Inodes(&group) == 0);
}

TEST_CASE("an unlinked file outlives its day while somebody has it open") {
  SharedFixture f(GENERATE(kRulesStaleOrphans - 1, kNewestRules));
  f.group.AdvanceMs(kKeepOrphansMs);
  CHECK_FALSE(Purge(&f.group));
  CHECK(Inodes(&f.group) == 1);
  CHECK(Kept(&f.group) == 0);
  f.CloseLive();
  CHECK(Inodes(&f.group) == 0);
}

TEST_CASE("thousands of unlinked files go in several entries") {
  constexpr int kFiles = 3'000;
  TestGroup group;
  TestClient client(&group, "c");
  for (int i = 0; i < kFiles; ++i) {
    const std::string name = "f" + std::to_string(i);
    client.MustOpen(name);
    REQUIRE(client.Last({Remove(name)}).error() == pb::FS_OK);
  }
  pb::Operation expire;
  expire.mutable_expire_client()->set_client_id(client.id());
  REQUIRE(group.Run({expire}).error() == pb::FS_OK);
  while (Purge(&group)) RequireSound(&group);
  CHECK(Kept(&group) == kFiles);
  group.AdvanceMs(kKeepOrphansMs);
  int entries = 1;
  for (; Purge(&group); ++entries) RequireSound(&group);
  CHECK(entries > 1);
  CHECK(Inodes(&group) == 0);
}

TEST_CASE("a file system that is purged takes its kept files along") {
  Fixture f;
  pb::Operation purge;
  purge.mutable_purge_file_system()->set_fs_id(kFs);
  CHECK_FALSE(f.group.Run({purge}).purge().more());
  CHECK(Kept(&f.group) == 0);
  CHECK(CheckStore(*f.group.Snapshot()).Clean());
}

}  // namespace openefs::metadata::testing
