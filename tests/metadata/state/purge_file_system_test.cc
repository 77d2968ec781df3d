// File systems that are deleted.
#include <catch2/catch.hpp>

#include "common/limits.h"
#include "metadata/fsck/check.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

pb::Operation MakeDirectory(const std::string& name) {
  pb::Operation operation;
  operation.mutable_create()->set_type(pb::DIRECTORY);
  operation.mutable_create()->set_name(name);
  return operation;
}

pb::Operation Purge() {
  pb::Operation operation;
  operation.mutable_purge_file_system()->set_fs_id(kFs);
  return operation;
}

void Touch(TestClient* client, const std::string& name, bool close) {
  const pb::Stateid open = client->MustOpen(name);
  if (close) REQUIRE(client->Last({Lookup(name), Close(open)}).error() == pb::FS_OK);
}

// With the job that frees extents beside it; how many entries it took.
int PurgeAll(TestGroup* group) {
  pb::Operation orphans;
  orphans.mutable_purge_orphans()->set_max_extents(1'000);
  for (int entries = 1; entries < 10'000; ++entries) {
    const pb::OperationResult result = group->Run({Purge()});
    REQUIRE(result.error() == pb::FS_OK);
    if (!result.purge().more()) return entries;
    REQUIRE(group->Run({orphans}).error() == pb::FS_OK);
    REQUIRE(CheckStore(*group->Snapshot()).Clean());
  }
  FAIL("it never ends");
  return 0;
}

size_t RowsOfFileSystem(TestGroup* group) {
  size_t rows = 0;
  for (int tag = 0; tag < 0x80; ++tag) rows += group->CountKeys(kFs, static_cast<uint8_t>(tag));
  return rows;
}

}  // namespace

TEST_CASE("a file system that is purged leaves nothing, whatever stood in it") {
  TestGroup group;
  for (int i = 0; i < 30; ++i) {
    const std::string name = "d" + std::to_string(i);
    std::vector<pb::Operation> path = {PutRoot()};
    for (int depth = 0; depth <= i % 5; ++depth) path.push_back(MakeDirectory(name));
    REQUIRE(group.Run(path).error() == pb::FS_OK);
  }
  TestClient client(&group, "c");
  for (int i = 0; i < 1'500; ++i) {
    Touch(&client, "f" + std::to_string(i), i % 3 != 0);
  }
  const pb::Stateid locked = client.MustOpen("locked");
  REQUIRE(client.Last({Lookup("locked"), LockNew(locked, "l", true, 0, 10)}).error() == pb::FS_OK);
  CHECK(PurgeAll(&group) > 1);  // no entry takes all of it
  CHECK(RowsOfFileSystem(&group) == 0);
  CHECK(CheckStore(*group.Snapshot()).Clean());
  CHECK(group.Run({PutRoot()}).error() == pb::FS_STALE);
  CHECK_FALSE(group.Run({Purge()}).purge().more());  // once more is no harm
}

TEST_CASE("who still writes while a file system is purged meets a sound one or none") {
  TestGroup group;
  TestClient client(&group, "c");
  for (int i = 0; i < 3'000; ++i) {
    Touch(&client, "f" + std::to_string(i), true);
  }
  REQUIRE(group.Run({Purge()}).purge().more());
  REQUIRE(client.Last({MakeDirectory("late")}).error() == pb::FS_OK);
  (void)client.MustOpen("late too");
  PurgeAll(&group);
  CHECK(client.Run({MakeDirectory("too late")}).results(0).error() == pb::FS_STALE);
  CHECK(RowsOfFileSystem(&group) == 0);
}

}  // namespace openefs::metadata::testing
