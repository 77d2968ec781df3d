#include <set>

#include "absl/strings/str_cat.h"
#include "tests/transfer/volume.h"

namespace openefs::transfer_test {
namespace {

using SnapshotNames = std::set<std::string>;

// The snapshot s1 has /home/ann/project/src.
struct Tenants {
  explicit Tenants(uint32_t shards, uint32_t rules = metadata::kNewestRules)
      : world(metadata::MakeMemoryKv(), rules), volume(&world, shards) {
    for (const char* path : {"/home", "/home/ann", "/home/bob", "/home/ann/archive",
                             "/home/ann/project", "/home/ann/project/src"}) {
      REQUIRE(volume.Mkdir(path) == pb::FS_OK);
      Chmod(path, 0755);
    }
    volume.Snapshot();
  }

  void Chmod(const std::string& path, int mode) {
    REQUIRE(volume.At(path, absl::StrCat("set_attr { change { mode: ", mode, " } }")).error() ==
            pb::FS_OK);
  }

  // What READDIR lists through an access point. LOOKUP has to agree.
  SnapshotNames Shown(const std::string& root_path, const std::string& below) {
    volume.credentials.set_root_path(root_path);
    const pb::Operation put = ops::PutFile(volume.Handle(root_path + below + "/.snapshot"));
    SnapshotNames names;
    pb::Operation list = ParseOperation("read_dir { max_entries: 999 max_bytes: 999999 }");
    for (pb::OperationResult page; !page.read_dir().end(); ++pages) {
      page = volume.Run({put, list});
      REQUIRE(page.error() == pb::FS_OK);
      REQUIRE(pages < 100);
      list.mutable_read_dir()->set_cookie(page.read_dir().resume_cookie());
      for (const auto& entry : page.read_dir().entries()) {
        names.insert(entry.name());
        list.mutable_read_dir()->set_cookie(entry.cookie());
      }
    }
    for (const char* name : {"s1", "s2"}) {
      const pb::FsError expected = names.contains(name) ? pb::FS_OK : pb::FS_NOENT;
      CHECK(volume.Run({put, ops::Lookup(name)}).error() == expected);
      // Before a mutation, the LOOKUP goes through the log.
      CHECK(volume.Run({put, ops::Lookup(name), ParseOperation("remove { name: 'x' }")}).error() ==
            (expected == pb::FS_OK ? pb::FS_ROFS : expected));
    }
    return names;
  }

  World world;
  Volume volume;
  int pages = 0;
};

TEST_CASE("`.snapshot` shows nothing that was outside the access point") {
  const uint32_t rules = GENERATE(metadata::kRulesSnapshotAncestry - 1, metadata::kNewestRules);
  Tenants test(GENERATE(1, 4), rules);
  REQUIRE(test.volume.Rename("/home/ann/project", "/home/bob/project") == pb::FS_OK);
  REQUIRE(test.volume.Rename("/home/ann", "/home/eve") == pb::FS_OK);
  test.volume.Snapshot();
  const SnapshotNames all = {"s1", "s2"};
  const SnapshotNames own = rules >= metadata::kRulesSnapshotAncestry ? SnapshotNames{"s2"} : all;
  CHECK(test.Shown("/home/bob", "/project") == own);
  CHECK(test.Shown("/home/bob", "/project/src") == own);
  CHECK(test.Shown("/home/bob/project", "") == own);
  CHECK(test.Shown("/home/eve", "") == own);
  CHECK(test.Shown("/home/bob/", "") == all);
  CHECK(test.Shown("/home", "/bob/project") == all);
  CHECK(test.Shown("/", "home/bob/project") == all);
}

TEST_CASE("`.snapshot` shows nothing that was in a private directory which it has left") {
  Tenants test(GENERATE(1, 4));
  test.Chmod("/home", 0750);
  test.Chmod("/home/ann", 0700);
  test.Chmod("/home/ann/project", 0700);
  test.volume.Snapshot();
  REQUIRE(test.volume.Rename("/home/ann/project", "/home/ann/archive/old") == pb::FS_OK);
  CHECK(test.Shown("", "/home/ann/archive/old/src") == SnapshotNames{"s1", "s2"});
  REQUIRE(test.volume.Rename("/home/ann/archive/old", "/home/bob/project") == pb::FS_OK);
  CHECK(test.Shown("", "/home/bob/project") == SnapshotNames{"s1"});
  CHECK(test.Shown("", "/home/bob/project/src") == SnapshotNames{"s1"});
  CHECK(test.volume.At("/home/ann/.snapshot/s2/project/src", "get_attr {}").error() == pb::FS_OK);
}

TEST_CASE("a directory that an ACL closes to somebody is private to `.snapshot`") {
  Tenants test(GENERATE(1, 4));
  const std::string entries = GENERATE("u:2:0,g::5", "g:2:4,g::5", "g::0");
  REQUIRE(test.volume.SetAcls("/home/ann", "u::7,m::5,o::5," + entries) == pb::FS_OK);
  test.volume.Snapshot();
  REQUIRE(test.volume.Rename("/home/ann/project", "/home/bob/project") == pb::FS_OK);
  CHECK(test.Shown("", "/home/bob/project") == SnapshotNames{"s1"});
}

TEST_CASE("a listing of `.snapshot` passes many hidden snapshots in bounded pages") {
  Tenants test(GENERATE(1, 2));
  std::string deep = "/project";
  for (int i = 0; i < 25; ++i) {
    deep += "/d";
    REQUIRE(test.volume.Mkdir("/home/ann" + deep) == pb::FS_OK);
  }
  for (int i = 0; i < 260; ++i) test.volume.Snapshot();
  REQUIRE(test.volume.Rename("/home/ann/project", "/home/bob/project") == pb::FS_OK);
  const std::string last = test.volume.Snapshot().name();
  CHECK(test.Shown("/home/bob", deep) == SnapshotNames{last});
  CHECK(test.pages > 1);
}

}  // namespace
}  // namespace openefs::transfer_test
