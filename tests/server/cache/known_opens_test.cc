// The leader makes every open, and a front-end answers READs by those that it has seen.
#include "server/cache/known_opens.h"

#include <catch2/catch.hpp>
#include <string>

#include "tests/server/cache/lease_world.h"

namespace openefs::metadata::testing {
namespace {

// The client has opened "f", which its front-end has leased and read.
struct OpenWorld : LeaseWorld {
  OpenWorld() {
    client.Warm({PutFile(file), Read({})});
    open = client.MustOpen("f");
  }

  pb::FsError On(const pb::Operation& operation) {
    return client.Last({PutFile(file), operation}).error();
  }
  std::string Bytes() { return BytesOf(client.Last({PutFile(file), Read(open)})); }
  bool Hits() { return client.Hits({PutFile(file), Read(open)}); }

  const pb::FileRef file = MakeFile("f", "bytes");
  LeaseClient client{this, &AddFrontEnd(), "client"};
  LeaseClient other{this, nullptr, "other"};
  pb::Stateid open;
};

TEST_CASE("known opens: a READ needs no call until the file is closed") {
  OpenWorld world;
  CHECK(world.Hits());
  CHECK(world.Bytes() == "bytes");
  CHECK(world.On(Close(world.open)) == pb::FS_OK);
  CHECK(world.Bytes() == "FS_BAD_STATEID");
}

TEST_CASE("known opens: no other client, file or seqid is accepted") {
  OpenWorld world;
  world.other.via = world.client.via;
  CHECK(BytesOf(world.other.Last({PutFile(world.file), Read(world.open)})) == "FS_BAD_STATEID");
  const pb::FileRef another = world.MakeFile("g", "other bytes");
  world.client.Warm({PutFile(another), Read({})});
  CHECK(BytesOf(world.client.Last({PutFile(another), Read(world.open)})) == "FS_BAD_STATEID");
  CHECK(world.client.MustOpen("f").other() == world.open.other());
  CHECK(world.Bytes() == "FS_OLD_STATEID");
}

TEST_CASE("known opens: permissions count when the file is opened, and not afterwards") {
  OpenWorld world;
  world.client.credentials.set_uid(7);
  world.open = world.client.MustOpen("f", 1, "user");
  world.MustRun({PutFile(world.file), ChangeMode(0600)});
  for (int i = 0; i < 20; ++i, world.AdvanceMs(250)) {
    CHECK(world.client.Last({PutRoot(), Open("f", 1, "again")}).error() == pb::FS_ACCESS);
    CHECK(world.Bytes() == "bytes");
  }
}

TEST_CASE("known opens: a front-end learns one from a READ, and asks the leader again in time") {
  OpenWorld world;
  LeaseWorld::FrontEnd* const first = std::exchange(world.client.via, &world.AddFrontEnd());
  world.client.Warm({PutFile(world.file), Read(world.open)});
  CHECK(world.On(Close(world.open)) == pb::FS_OK);
  world.client.via = first;
  world.AdvanceMs(cache::KnownOpens::kTrustMs);
  CHECK(world.Bytes() == "FS_BAD_STATEID");
}

TEST_CASE("known opens: a removed file outlives the front-end that saw it opened") {
  OpenWorld world;
  world.client.via->cache = nullptr;
  world.client.via = &world.AddFrontEnd();
  REQUIRE(world.other.Last({PutRoot(), Remove("f")}).error() == pb::FS_OK);
  CHECK(world.Bytes() == "bytes");
  CHECK(world.On(LockNew(world.open, "l", false, 0, 10)) == pb::FS_OK);
  CHECK(world.other.Last({PutFile(world.file)}).error() == pb::FS_STALE);
  world.RequireCleanStore();
}

TEST_CASE("a leased read that a removal overtakes shows the file only to who has it open") {
  OpenWorld world;
  LeaseClient stranger(&world, world.client.via, "stranger");
  const bool has_it_open = GENERATE(false, true);
  LeaseClient& reader = has_it_open ? world.client : stranger;
  reader.Warm({PutFile(world.file), Read({})});
  world.leader->node.lease = true;  // so its answer counts although the file is no longer leased
  bool is_removed = false;
  reader.via->loses = [&](const pb::SegmentRequest& request) {
    if (request.has_leased_read() && !std::exchange(is_removed, true))
      REQUIRE(world.other.Last({PutRoot(), Remove("f")}).error() == pb::FS_OK);
    return false;
  };
  CHECK(reader.Last({PutFile(world.file), AttributesOfCurrent()}).error() ==
        (has_it_open ? pb::FS_OK : pb::FS_STALE));
  CHECK(is_removed);
  reader.via->loses = nullptr;
}

TEST_CASE("a removed file is stale from its last CLOSE on, which frees it") {
  OpenWorld world;
  REQUIRE(world.other.Last({PutRoot(), Remove("f")}).error() == pb::FS_OK);
  REQUIRE(world.On(Close(world.open)) == pb::FS_OK);
  REQUIRE(world.CountRows(KeyTag::kOrphan, kFs) == 0);
  CHECK(world.On(OpenCurrent(3, "o")) == pb::FS_STALE);
  CHECK(world.On(AttributesOfCurrent()) == pb::FS_STALE);
}

}  // namespace
}  // namespace openefs::metadata::testing
