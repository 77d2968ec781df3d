#include "common/shards.h"
#include "tests/transfer/volume.h"

namespace openefs::transfer_test {
namespace {

std::string HandleText(Volume& volume, const std::string& path) {
  const pb::OperationResult result = volume.At(path, "get_file {}");
  REQUIRE(result.error() == pb::FS_OK);
  return result.file().ShortDebugString();
}

TEST_CASE("a directory gets a new handle whenever it returns, and the old one works again") {
  const uint32_t rules = GENERATE(metadata::kRulesIncarnations - 1, metadata::kNewestRules);
  World world(metadata::MakeMemoryKv(), rules);
  Volume volume(&world, GENERATE(1, 4));
  for (const char* path : {"/stays", "/stays/returns"}) REQUIRE(volume.Mkdir(path) == pb::FS_OK);
  const pb::EfsSnapshot target = volume.Snapshot();
  const std::string stays = HandleText(volume, "/stays");
  for (int round = 0; round < 2; ++round) {
    const pb::FileRef removed = volume.Handle("/stays/returns");
    REQUIRE(volume.Remove("/stays/returns") == pb::FS_OK);
    volume.Restore(target);
    const std::string returned = HandleText(volume, "/stays/returns");
    CHECK((returned != removed.ShortDebugString()) == (rules >= metadata::kRulesIncarnations));
    CHECK(HandleText(volume, "/stays") == stays);
    CHECK(volume.Run({ops::PutFile(removed), ops::GetFile()}).file().ShortDebugString() ==
          returned);
    const pb::OperationResult list = volume.At("/stays", "read_dir { want_attributes: true }");
    REQUIRE(list.read_dir().entries_size() == 1);
    CHECK(list.read_dir().entries(0).attributes().file().ShortDebugString() == returned);
  }
}

TEST_CASE("a file that was open without a name is stale after a restore, and on a replica") {
  World world;
  const uint32_t shards = GENERATE(1, 4);
  Volume source(&world, shards);
  REQUIRE(source.MakeFile("/f") == pb::FS_OK);
  const pb::FileRef file = source.Handle("/f");
  const pb::Stateid open = source.Open("/f");
  REQUIRE(source.Remove("/f") == pb::FS_OK);
  const pb::EfsSnapshot target = source.Snapshot();
  REQUIRE(source.Run({ops::PutFile(file), ops::Close(open)}).error() == pb::FS_OK);
  source.Restore(target);
  CHECK(source.Run({ops::PutFile(file)}).error() == pb::FS_STALE);

  Volume replica(&world, shards);
  control::Transfer transfer = replica.Receive(metadata::kEmptyState, /*replica=*/true);
  RequireOk(WriteStream(transfer, source.Send(metadata::kEmptyState, target.number())));
  RequireOk(transfer.CommitAsReplica(replica.Fresh()));
  pb::FileRef copy = file;
  copy.set_fs_id(ShardIdOfInode(replica.fs, file.inode()));
  CHECK(replica.Run({ops::PutFile(copy)}).error() == pb::FS_STALE);
}

TEST_CASE("a failback renews the handles of removed directories, and no transfer any other") {
  World world;
  const uint32_t shards = GENERATE(1, 4);
  Volume source(&world, shards);
  Volume replica(&world, shards);
  for (const char* path : {"/stays", "/returns"}) REQUIRE(source.Mkdir(path) == pb::FS_OK);
  const Stream everything = source.Send(metadata::kEmptyState, source.Snapshot().number());
  const auto sync = [&] {
    control::Transfer transfer = replica.Receive(metadata::kEmptyState, /*replica=*/true);
    RequireOk(WriteStream(transfer, everything));
    RequireOk(transfer.CommitAsReplica(replica.Fresh()));
  };
  const std::string root = HandleText(replica, "");
  sync();
  const std::string stays = HandleText(replica, "/stays");
  const std::string removed = HandleText(replica, "/returns");

  replica.Receive(metadata::kEmptyState, /*replica=*/true);  // deletes all live rows
  replica.Abort();
  CHECK(HandleText(replica, "/returns") == removed);

  REQUIRE(replica.Remove("/returns") == pb::FS_OK);
  sync();
  CHECK(HandleText(replica, "/returns") != removed);
  CHECK(HandleText(replica, "/stays") == stays);
  CHECK(HandleText(replica, "") == root);
}

}  // namespace
}  // namespace openefs::transfer_test
