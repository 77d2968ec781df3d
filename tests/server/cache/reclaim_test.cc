// A client reclaims the opens that were lost with its front-end.
#include <catch2/catch.hpp>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/random.h"
#include "metadata/schema/quotas.h"
#include "metadata/state/doubts.h"
#include "metadata/state/inode.h"
#include "metadata/state/limits.h"
#include "tests/common/acl/acl_of.h"
#include "tests/server/cache/local_open_world.h"

namespace openefs::metadata::testing {
namespace {

pb::OpenResult MustReclaim(LeaseClient& client, const pb::FileRef& file,
                           const pb::Operation& reclaim = ReclaimOpen()) {
  const pb::OperationResult result = client.Last({PutFile(file), reclaim});
  REQUIRE(pb::FsError_Name(result.error()) == "FS_OK");
  return result.open();
}

void ReclaimTheOpen(LocalOpenWorld& world) {
  world.client.BeginReclaim();
  world.open = MustReclaim(world.client, world.file).stateid();
  CHECK(world.open.seqid() == 1);
  REQUIRE(world.client.CompleteReclaim() == pb::FS_OK);
  CHECK_FALSE(world.client.IsInDoubt());
}

int64_t FilesInQuota(LeaseWorld& world, const pb::FileRef& file) {
  const Transaction txn(world.leader->group->Snapshot());
  return QuotaShareOf(MustLoad(txn, kFs, file.inode()).record).files;
}

pb::Stateid MustDelegate(LeaseClient& client, const std::string& name) {
  pb::Operation open = Open(name, 1, "delegated");
  open.mutable_open()->set_delegate_for_ms(60'000);
  open.mutable_open()->set_wants_delegation(true);
  const pb::SegmentResponse opened = client.Run({PutRoot(), open});
  const pb::OpenResult& result = opened.results().rbegin()->open();
  REQUIRE(result.has_delegation());
  REQUIRE(client.Last({PutFile(opened.registers().current()), Close(result.stateid())}).error() ==
          pb::FS_OK);
  return result.delegation();
}

TEST_CASE("reclaim: a lost open is read until the expiry, and then waits for the reclaim") {
  LocalOpenWorld world;
  world.Crash();
  CHECK(world.Bytes() == "bytes");
  CHECK_FALSE(world.client.IsInDoubt());
  world.AdvanceMs(3'000);
  CHECK(world.Bytes() == "FS_DELAY");
  CHECK(world.On(ReclaimOpen()) == pb::FS_NO_GRACE);  // not in its old session
  ReclaimTheOpen(world);
  CHECK(world.Bytes() == "bytes");
  CHECK(world.On(ReclaimOpen()) == pb::FS_NO_GRACE);
  CHECK(world.CountRows(KeyTag::kLostOpens, kFs) + world.CountRows(KeyTag::kDoubts, kFs) == 0);
  world.RequireCleanStore();
}

TEST_CASE("reclaim: a host's tunnels are asked in turn, and known on any connection") {
  LeaseWorld world;
  world.MakeFile("f", "bytes");
  LeaseWorld::FrontEnd& front_end = world.AddFrontEnd();
  LeaseClient first(&world, &front_end, "host", LeaseClient::kLinux, /*is_tunnel=*/true);
  LeaseClient second(&world, &front_end, "host", LeaseClient::kLinux, /*is_tunnel=*/true);
  for (LeaseClient* client : {&first, &second}) client->WarmOpens("f");
  front_end.cache = nullptr;
  first.via = second.via = nullptr;
  world.AdvanceMs(3'000);
  const auto ask = [&](const LeaseClient& client) {
    pb::Operation share;
    share.mutable_share_session()->set_session_id(client.session());
    return world.MustRun({share}).session().is_in_doubt();
  };
  const auto on_new_connection = [&](uint64_t verifier = 1) {
    pb::Operation exchange = ExchangeId("host", verifier);
    exchange.mutable_exchange_id()->set_tunnel_client(0);
    return world.MustRun({exchange}).exchange_id().client_id();
  };
  const auto is_new = [&](uint64_t id) { return id != first.id() && id != second.id(); };
  CHECK(is_new(on_new_connection()));  // a further mount
  REQUIRE(ask(second));
  CHECK_FALSE(ask(first));
  CHECK(ask(second));
  CHECK(on_new_connection() == second.id());
  CHECK(is_new(on_new_connection(/*verifier=*/2)));
  if (GENERATE(false, true)) {
    second.BeginReclaim();
    REQUIRE(second.CompleteReclaim() == pb::FS_OK);
    CHECK(is_new(on_new_connection()));
  } else {
    world.AdvanceMs(11'000);
  }
  REQUIRE(ask(first));
  CHECK(on_new_connection() == first.id());
}

TEST_CASE("reclaim: a file that is removed meanwhile is kept for the reclaim alone") {
  LocalOpenWorld world;
  const bool has_other_open = GENERATE(false, true);
  const pb::Stateid others = has_other_open ? world.other.MustOpen("f", 3) : pb::Stateid();
  world.Crash();
  REQUIRE(world.other.Last({PutRoot(), Remove("f")}).error() == pb::FS_OK);
  if (has_other_open)
    REQUIRE(world.other.Last({PutFile(world.file), Close(others)}).error() == pb::FS_OK);
  CHECK(world.Orphans() == 1);
  CHECK(FilesInQuota(world, world.file) == 0);
  world.RequireCleanStore();
  CHECK(world.other.Last({PutFile(world.file)}).error() == pb::FS_STALE);
  CHECK(world.other.Last({PutFile(world.file), ReclaimOpen()}).error() == pb::FS_STALE);
  CHECK(world.On(Write({}, "lost")) == pb::FS_DELAY);

  ReclaimTheOpen(world);
  CHECK(world.Bytes() == "bytes");
  CHECK(FilesInQuota(world, world.file) == 1);
  world.RequireCleanStore();
  CHECK(world.On(Close(world.open)) == pb::FS_OK);
  CHECK(world.Orphans() == 0);
}

TEST_CASE("reclaim: a kept file that nobody reclaims goes with the doubt, and no sooner") {
  LocalOpenWorld world;
  world.Crash();
  REQUIRE(world.other.Last({PutRoot(), Remove("f")}).error() == pb::FS_OK);
  pb::Operation make_room;
  make_room.mutable_purge_orphans()->set_max_extents(100);
  make_room.mutable_purge_orphans()->set_needs_space(true);
  world.MustRun({make_room});
  CHECK(world.Orphans() == 1);
  if (GENERATE(false, true)) {
    world.client.BeginReclaim();
    REQUIRE(world.client.CompleteReclaim() == pb::FS_OK);
    CHECK(world.On(AttributesOfCurrent()) == pb::FS_STALE);
  } else {
    world.leader->node.voters_ahead_ms += kDoubtMs + 1'000;
  }
  CHECK(world.Orphans() == 0);
  CHECK_FALSE(world.client.IsInDoubt());
  world.RequireCleanStore();
}

TEST_CASE("reclaim: a snapshot with a kept file is not damaged") {
  LocalOpenWorld world;
  world.Crash();
  REQUIRE(world.other.Last({PutRoot(), Remove("f")}).error() == pb::FS_OK);
  pb::Operation snapshot;
  snapshot.mutable_begin_snapshot()->set_uuid("1");
  snapshot.mutable_begin_snapshot()->set_name("in-doubt");
  world.MustRun({snapshot});
  REQUIRE(world.Orphans() == 1);
  world.RequireCleanStore();
}

TEST_CASE("reclaim: once no client is in doubt, a removed file goes at once") {
  LocalOpenWorld world;
  world.CrashAndWait();
  if (GENERATE(false, true)) {
    pb::Operation evict;
    evict.mutable_expire_client()->set_client_id(world.client.id());
    world.MustRun({evict});
  } else {
    world.client.BeginReclaim();
    REQUIRE(world.client.CompleteReclaim() == pb::FS_OK);
  }
  world.MustRun({PutRoot(), Remove("f")});
  CHECK(world.CountRows(KeyTag::kOrphan, kFs) == 0);
}

TEST_CASE("reclaim: the permissions of the time of the open count, and no wider ones") {
  LocalOpenWorld world(7);
  const pb::FileRef secret = world.MakeFile("secret", "hidden", 0600);
  world.Crash();
  world.MustRun({PutFile(world.file), ChangeMode(0600)});
  world.MustRun({PutFile(world.file), ChangeMode(0)});
  CHECK(world.client.Last({PutRoot(), Open("f", 1, "new")}).error() == pb::FS_ACCESS);
  world.client.BeginReclaim();
  CHECK(world.client.Last({PutFile(secret), ReclaimOpen()}).error() == pb::FS_RECLAIM_BAD);
  CHECK(world.On(ReclaimOpen("o", 3)) == pb::FS_RECLAIM_BAD);
  ReclaimTheOpen(world);
  CHECK(world.Bytes() == "bytes");
}

TEST_CASE("reclaim: an open outlasts a new ACL, and an ACL that was there still counts") {
  LocalOpenWorld world(7);
  const auto set_acl = [&](const pb::FileRef& file, const std::string& entries) {
    pb::Operation set;
    *set.mutable_set_attr()->mutable_change()->mutable_acls() = acl::StoredAclsOfText(entries);
    world.MustRun({PutFile(file), set});
  };
  const std::string not_for_seven = "u::6,u:7:0,g::4,m::4,o::4";
  const pb::FileRef secret = world.MakeFile("secret", "hidden");
  set_acl(secret, not_for_seven);
  world.Crash();
  set_acl(world.file, not_for_seven);
  set_acl(secret, "u::6,g::0,o::0");
  world.client.BeginReclaim();
  CHECK(world.client.Last({PutFile(secret), ReclaimOpen()}).error() == pb::FS_RECLAIM_BAD);
  ReclaimTheOpen(world);
}

TEST_CASE("reclaim: an open that has a row keeps its rights, and its seqids begin again") {
  LocalOpenWorld world(7);
  const pb::FileRef written = world.MakeFile("w", "", 0666);
  world.client.MustOpen("w", 2);
  const pb::Stateid before = world.client.MustOpen("w", 1);
  world.MustRun({PutFile(written), ChangeMode(0)});
  world.MustRun({PutRoot(), Remove("w")});
  world.CrashAndWait();
  for (int pass = 0; pass < 2; ++pass) {
    world.client.BeginReclaim();
    CHECK(MustReclaim(world.client, written, ReclaimOpen("o", 2)).stateid().seqid() == 1);
    world.open = MustReclaim(world.client, written, ReclaimOpen("o", 1)).stateid();
    CHECK(world.open.seqid() == 2);
    CHECK(world.open.other() == before.other());
  }
  REQUIRE(world.client.CompleteReclaim() == pb::FS_OK);
  CHECK(world.client.Last({PutFile(written), Write(world.open, "more")}).error() == pb::FS_OK);
  world.RequireCleanStore();
}

TEST_CASE("reclaim: a delegation comes back with its open, and what is not reclaimed goes") {
  LocalOpenWorld world;
  const pb::FileRef kept = world.MakeFile("kept", "bytes");
  const pb::FileRef forgotten = world.MakeFile("forgotten", "bytes");
  const pb::Stateid delegation = MustDelegate(world.client, "kept");
  MustDelegate(world.client, "forgotten");
  world.client.MustOpen("forgotten", 1, "closes silently");
  world.CrashAndWait();
  world.client.BeginReclaim();
  pb::Operation reclaim = ReclaimOpen();
  reclaim.mutable_open()->set_reclaims_delegation(true);
  const pb::OpenResult back = MustReclaim(world.client, kept, reclaim);
  CHECK(back.delegation().other() == delegation.other());
  pb::Operation lock = LockNew(back.stateid(), "l", false, 0, 1);
  CHECK(world.client.Last({PutFile(kept), lock}).error() == pb::FS_STALE_CLIENTID);
  const pb::Stateid undelegated = MustReclaim(world.client, world.file).stateid();
  CHECK(world.On(LockNew(undelegated, "l", false, 0, 1)) == pb::FS_GRACE);
  lock.mutable_lock()->set_reclaim(true);
  CHECK(world.client.Last({PutFile(kept), lock}).error() == pb::FS_OK);
  REQUIRE(world.client.CompleteReclaim() == pb::FS_OK);
  CHECK(world.Opens() == 2);
  CHECK(world.other.Last({PutFile(forgotten), ChangeMode(0600)}).error() == pb::FS_OK);
  CHECK(world.other.Last({PutFile(kept), ChangeMode(0600)}).error() == pb::FS_DELAY);
  world.RequireCleanStore();
}

TEST_CASE("reclaim: a client outlasts more failures than it may have sessions") {
  LocalOpenWorld world;
  for (uint32_t failure = 0; failure <= kMaxSessionsPerClient; ++failure) {
    world.CrashAndWait();
    world.client.BeginReclaim();
    REQUIRE(world.client.CompleteReclaim() == pb::FS_OK);
    world.client.WarmOpens("f");
  }
  CHECK(world.CountRows(KeyTag::kSession) == 2);
}

TEST_CASE("reclaim: a deleted file system leaves no row of a doubt") {
  LocalOpenWorld world;
  world.CrashAndWait();
  world.MustRun({PutRoot(), Remove("f")});
  pb::Operation purge;
  purge.mutable_purge_file_system()->set_fs_id(kFs);
  while (world.MustRun({purge}).purge().more()) {
  }
  for (const KeyTag tag : {KeyTag::kLostOpens, KeyTag::kDoubts, KeyTag::kOrphan})
    CHECK(world.CountRows(tag, kFs) == 0);
}

// A client that holds descriptors and reclaims as Linux does, while files are replaced or closed to
// it.
class ReclaimingReader {
 public:
  explicit ReclaimingReader(uint64_t seed) : random_(seed) {
    client_.credentials.set_uid(7);
    for (const char* name : {"a", "b", "c"}) Replace(name);
  }

  void Step() {
    const std::string name(1, static_cast<char>('a' + random_.Next64() % files_.size()));
    const uint64_t choice = random_.Next64() % 100;
    if (choice < 40) return OpenFile(name);
    if (choice < 55) return Check(/*closes=*/false);
    if (choice < 80) return Check(/*closes=*/true);
    if (choice < 94) return world_.AdvanceMs(static_cast<int64_t>(random_.Next64() % 1'200));
    if (choice < 96) return Replace(name);
    if (choice < 97) return Forbid(name);
    if (choice < 99) client_.via->cache = nullptr;  // or else it only moves
    client_.via = &world_.AddFrontEnd();
  }

  void Finish() {
    while (!held_.empty()) Check(/*closes=*/true);
    world_.AdvanceMs(12'000);
    Recover();
    pb::Operation purge;
    purge.mutable_purge_orphans()->set_max_extents(100);
    world_.MustRun({purge});
    CHECK(world_.CountRows(KeyTag::kStateByFile, kFs) == 0);
    CHECK(world_.CountRows(KeyTag::kOrphan, kFs) == 0);
    world_.RequireCleanStore();
  }

  int lost_opens = 0;  // that were reclaimed

 private:
  struct File {
    pb::FileRef handle;
    std::string bytes;
    bool is_readable = true;
  };
  struct Descriptor {
    File file;
    std::string owner;
    pb::Stateid stateid;
  };

  void Replace(const std::string& name) {
    if (files_.contains(name)) world_.MustRun({PutRoot(), Remove(name)});
    const std::string bytes = absl::StrCat("version ", ++count_);
    files_[name] = {world_.MakeFile(name, bytes), bytes};
  }

  void Forbid(const std::string& name) {
    File& file = files_.at(name);
    file.is_readable = !file.is_readable;
    world_.MustRun({PutFile(file.handle), ChangeMode(file.is_readable ? 0644 : 0600)});
  }

  void OpenFile(const std::string& name) {
    const std::string owner = absl::StrCat("owner ", ++count_);
    const pb::OperationResult opened = client_.Last({PutRoot(), Open(name, 1, owner)});
    REQUIRE(opened.error() == (files_.at(name).is_readable ? pb::FS_OK : pb::FS_ACCESS));
    if (opened.error() != pb::FS_OK) return;
    held_.push_back({files_.at(name), owner, opened.open().stateid()});
    if (held_.size() > 2) Check(/*closes=*/true);
  }

  void Check(bool closes) {
    if (held_.empty()) return;
    const auto one = held_.begin() + static_cast<int>(random_.Next64() % held_.size());
    const auto read = [&] {
      return BytesOf(client_.Last({PutFile(one->file.handle), Read(one->stateid)}));
    };
    std::string bytes = read();
    if (bytes == "FS_DELAY") {
      Recover();
      bytes = read();
    }
    REQUIRE(bytes == one->file.bytes);
    if (!closes) return;
    REQUIRE(client_.Last({PutFile(one->file.handle), Close(one->stateid)}).error() == pb::FS_OK);
    held_.erase(one);
  }

  void Recover() {
    if (!client_.IsInDoubt()) return;
    client_.BeginReclaim();
    for (Descriptor& each : held_) {
      const pb::Stateid before = each.stateid;
      each.stateid = MustReclaim(client_, each.file.handle, ReclaimOpen(each.owner)).stateid();
      lost_opens += before.other() == each.stateid.other() ? 0 : 1;
    }
    REQUIRE(client_.CompleteReclaim() == pb::FS_OK);
  }

  SeededRandom random_;
  LeaseWorld world_;
  LeaseClient client_{&world_, &world_.AddFrontEnd(), "client", LeaseClient::kLinux};
  std::map<std::string, File> files_;
  std::vector<Descriptor> held_;
  int count_ = 0;
};

TEST_CASE("reclaim: descriptors keep their files through any failures, and nothing is left") {
  int lost_opens = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    ReclaimingReader reader(seed);
    for (int step = 0; step < 400; ++step) reader.Step();
    reader.Finish();
    lost_opens += reader.lost_opens;
  }
  CHECK(lost_opens >= 10);
}

}  // namespace
}  // namespace openefs::metadata::testing
