// Opens that a front-end makes itself behave like those of the leader.
#include <catch2/catch.hpp>
#include <string>

#include "metadata/contract/stateid.h"
#include "metadata/rules.h"
#include "tests/server/cache/local_open_world.h"

namespace openefs::metadata::testing {
namespace {

// Whether the front-end makes any of the client's next opens, which are spread over that time.
bool OpensLocallyWithin(LeaseWorld& world, LeaseClient& client, int64_t ms) {
  for (; ms > 0; ms -= 250, world.AdvanceMs(250)) {
    const pb::Registers after = client.Run({PutRoot(), Open("f", 1, "probe")}).registers();
    REQUIRE(client.Last({PutFile(after.current()), Close(after.current_stateid())}).error() ==
            pb::FS_OK);
    if (IsMadeByFrontEnd(after.current_stateid())) return true;
  }
  return false;
}

TEST_CASE("local opens: only for clients that reclaim, and from feature version 31") {
  const auto [implementation, rules, is_local] = GENERATE(table<std::string, uint32_t, bool>({
      {LeaseClient::kLinux, kRulesLocalOpens, true},
      {LeaseClient::kLinux, kRulesLocalOpens - 1, false},
      {"freebsd.org FreeBSD 14.1", kRulesLocalOpens, false},
  }));
  LeaseWorld world({.rules = rules});
  world.MakeFile("f", "bytes");
  LeaseClient client(&world, &world.AddFrontEnd(), "client", implementation);
  CHECK(OpensLocallyWithin(world, client, 10'000) == is_local);
}

TEST_CASE("local opens: a client is not claimed while it has a lock, nor for a minute after") {
  LocalOpenWorld world;
  const bool through_another = GENERATE(false, true);
  LeaseWorld::FrontEnd* const own = world.client.via;
  if (through_another) world.client.via = nullptr;
  REQUIRE(world.On(LockNew(world.open, "l", false, 0, 10)) == pb::FS_OK);
  world.client.via = own;
  CHECK(world.CountRows(KeyTag::kLeaseClaim) == 0);
  if (through_another) CHECK_FALSE(OpensLocallyWithin(world, world.client, 70'000));
  REQUIRE(world.On(Close(world.open)) == pb::FS_OK);
  if (!through_another) CHECK_FALSE(OpensLocallyWithin(world, world.client, 55'000));
  CHECK(OpensLocallyWithin(world, world.client, 70'000));
}

TEST_CASE("local opens: an idle client's claim is returned, so that it need not reclaim") {
  LocalOpenWorld world;
  world.AdvanceMs(11'000);
  CHECK(world.CountRows(KeyTag::kLeaseClaim) == 0);
  world.Crash();
  world.AdvanceMs(3'000);
  CHECK_FALSE(world.client.IsInDoubt());
  CHECK(world.Bytes() == "bytes");
}

TEST_CASE("local opens: a retry through another front-end gets the same stateid") {
  LocalOpenWorld world;
  const Operations open = {PutRoot(), Open("f", 1, "retries")};
  const pb::Stateid first = world.client.Last(open).open().stateid();
  REQUIRE(IsMadeByFrontEnd(first));
  world.client.caller.may_be_retry = true;
  if (GENERATE(false, true)) world.client.via = &world.AddFrontEnd();
  CHECK(world.client.Again(open).open().stateid().DebugString() == first.DebugString());
  CHECK(world.client.Last(open).open().stateid().seqid() == 2);
}

TEST_CASE("local opens: one that rests on a group ends its access with the group") {
  LocalOpenWorld world(7);
  pb::Operation to_group = ChangeMode(0640);
  to_group.mutable_set_attr()->mutable_change()->set_gid(7);
  world.MustRun({PutFile(world.file), to_group});
  REQUIRE(world.On(Close(world.open)) == pb::FS_OK);
  world.client.WarmOpens("f");
  world.open = world.client.MustOpen("f");
  REQUIRE(IsMadeByFrontEnd(world.open));
  CHECK(world.Bytes() == "bytes");
  world.client.credentials.set_gid(8);
  CHECK(world.Bytes() == "FS_ACCESS");
}

TEST_CASE("local opens: open, read and close need no call") {
  LocalOpenWorld world;
  CHECK(world.client.Hits({PutFile(world.file), Read(world.open)}));
  CHECK(world.Bytes() == "bytes");
  CHECK(world.client.Hits({PutFile(world.file), Close(world.open)}));
  CHECK(world.Bytes() == "FS_BAD_STATEID");
  world.client.Warm({PutRoot(), Open("absent", 1, "o")});
  CHECK(world.client.Last({PutRoot(), Open("absent", 1, "o")}).error() == pb::FS_NOENT);
  world.AdvanceMs(3'000);
  CHECK(world.Opens() == 0);
}

TEST_CASE("local opens: a file that is closed while the claim is granted counts as closed") {
  LocalOpenWorld world;
  LeaseClient late(&world, world.client.via, "late", LeaseClient::kLinux);
  late.MustOpen("f");
  late.via->delays_changes = true;
  const pb::Stateid listed = late.MustOpen("f");
  REQUIRE(late.via->delayed.size() == 1);
  REQUIRE(late.Last({PutFile(world.file), Close(listed)}).error() == pb::FS_OK);
  late.via->delays_changes = false;
  late.via->delayed[0]();
  CHECK(IsMadeByFrontEnd(late.MustOpen("f")));
}

TEST_CASE("local opens: the current stateid names the open, and no other client can") {
  LocalOpenWorld world;
  pb::Stateid current;
  current.set_seqid(1);
  current.set_other(std::string(kStateidOtherBytes, '\0'));
  const pb::SegmentResponse read = world.client.Run({PutRoot(), Open("f", 1, "p"), Read(current)});
  CHECK(read.has_leased_read());
  CHECK(BytesOf(read.results(2)) == "bytes");
  CHECK(read.registers().current_stateid().other() == read.results(1).open().stateid().other());
  world.other.via = world.client.via;
  CHECK(BytesOf(world.other.Last({PutFile(world.file), Read(world.open)})) == "FS_BAD_STATEID");
}

TEST_CASE("local opens: permissions count when the file is opened, and not afterwards") {
  LocalOpenWorld world;
  world.client.credentials.set_uid(7);
  world.open = world.client.MustOpen("f", 1, "user");
  world.MustRun({PutFile(world.file), ChangeMode(0600)});
  world.client.Warm({PutRoot(), Open("f", 1, "again")});
  CHECK(world.client.Last({PutRoot(), Open("f", 1, "again")}).error() == pb::FS_ACCESS);
  CHECK(world.Bytes() == "bytes");
}

TEST_CASE("local opens: one that lasts is registered, and is still read from the cache") {
  LocalOpenWorld world;
  world.AdvanceMs(1'100);
  CHECK(world.Opens() == 1);
  CHECK(world.Bytes() == "bytes");
  CHECK(world.client.Hits({PutFile(world.file), Read(world.open)}));
  world.RequireCleanStore();
  CHECK(world.On(Close(world.open)) == pb::FS_OK);
  CHECK(world.Opens() == 0);
  CHECK(world.Bytes() == "FS_BAD_STATEID");
}

TEST_CASE("local opens: a removed file stays until it is closed") {
  LocalOpenWorld world;
  REQUIRE(world.other.Last({PutRoot(), Remove("f")}).error() == pb::FS_OK);
  CHECK(world.Bytes() == "bytes");
  world.RequireCleanStore();
  CHECK(world.On(Close(world.open)) == pb::FS_OK);
  CHECK(world.Orphans() == 0);
  CHECK(world.Bytes() == "FS_STALE");
}

TEST_CASE("local opens: locks and share reservations see them") {
  LocalOpenWorld world;
  if (GENERATE(false, true)) {
    CHECK(world.On(LockNew(world.open, "l", false, 0, 10)) == pb::FS_OK);
    CHECK(world.other.Last({PutFile(world.file), TestLock("l", true, 0, 1)}).error() ==
          pb::FS_DENIED);
    return;
  }
  const Operations deny_readers = {PutRoot(), Open("f", 1, "o", pb::Open::NO_CREATE, 1)};
  CHECK(world.other.Last(deny_readers).error() == pb::FS_SHARE_DENIED);
  CHECK(world.On(Close(world.open)) == pb::FS_OK);
  REQUIRE(world.other.Last(deny_readers).error() == pb::FS_OK);
  for (int i = 0; i < 20; ++i, world.AdvanceMs(250)) {
    CHECK(world.client.Last({PutRoot(), Open("f", 1, "o")}).error() == pb::FS_SHARE_DENIED);
    CHECK(world.On(Read({})) == pb::FS_SHARE_DENIED);
  }
}

TEST_CASE("local opens: an owner has one stateid for a file, wherever it opens it") {
  LocalOpenWorld world;
  CHECK(world.client.MustOpen("f").other() == world.open.other());
  CHECK(world.Bytes() == "FS_OLD_STATEID");
  LeaseWorld::FrontEnd* const own = world.client.via;
  const bool through_another = GENERATE(false, true);
  if (through_another) world.client.via = &world.AddFrontEnd();
  const pb::Stateid upgraded = world.client.MustOpen("f", 3);
  CHECK(upgraded.other() == world.open.other());
  CHECK(upgraded.seqid() == 3);
  world.client.via = own;
  for (uint32_t seqid = 4; seqid < 30; ++seqid, world.AdvanceMs(250)) {
    const pb::Stateid again = world.client.MustOpen("f");
    CHECK(again.other() == world.open.other());
    CHECK(again.seqid() == seqid);
  }
  CHECK(world.Opens() == 1);
}

TEST_CASE("local opens: another front-end reads and closes one, and nothing is left") {
  LocalOpenWorld world;
  world.client.via = &world.AddFrontEnd();
  CHECK(world.Bytes() == "bytes");
  CHECK(world.On(Close(world.open)) == pb::FS_OK);
  world.AdvanceMs(3'000);
  CHECK(world.Opens() == 0);
  CHECK(world.Bytes() == "FS_BAD_STATEID");
}

TEST_CASE("local opens: a front-end that stops registers them") {
  LocalOpenWorld world;
  world.client.via->cache->Leave();
  world.AdvanceMs(50);
  CHECK(world.Opens() == 1);
  CHECK_FALSE(world.client.IsInDoubt());
}

TEST_CASE("local opens: an evicted client opens nothing more") {
  LocalOpenWorld world;
  pb::Operation evict;
  evict.mutable_expire_client()->set_client_id(world.client.id());
  world.MustRun({evict});
  CHECK(world.Bytes() == "FS_BADSESSION");
  CHECK(world.client.Last({PutRoot(), Open("f", 1, "o")}).error() == pb::FS_BADSESSION);
  CHECK(world.CountRows(KeyTag::kLeaseClaim) == 0);
  world.RequireCleanStore();
}

TEST_CASE("local opens: a retry, and whatever follows an OPEN of unknown fate, go to the leader") {
  LocalOpenWorld world;
  world.client.caller.may_be_retry = true;
  CHECK_FALSE(IsMadeByFrontEnd(world.client.MustOpen("f", 1, "retries")));
  world.client.caller.may_be_retry = false;
  world.client.via->loses = [](const auto& request) { return request.has_slot(); };
  CHECK(world.client.Last({PutRoot(), Open("f", 3, "lost")}).error() == pb::FS_DELAY);
  CHECK(world.CountRows(KeyTag::kLeaseClaim) == 0);
  CHECK(world.Opens() == 2);
}

}  // namespace
}  // namespace openefs::metadata::testing
