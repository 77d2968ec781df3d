// What a front-end answers under leases is what the leader would answer, whatever has happened.
#include <catch2/catch.hpp>
#include <map>
#include <string>

#include "common/blob_ids.h"
#include "google/protobuf/text_format.h"
#include "metadata/contract/rewrite_commit.h"
#include "tests/server/cache/lease_world.h"

namespace openefs::metadata::testing {
namespace {

pb::Operation Parsed(const std::string& text) {
  pb::Operation operation;
  REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &operation));
  return operation;
}

// File "f" is leased, and the front-end has the answers to all of `questions`.
struct WarmWorld : LeaseWorld {
  explicit WarmWorld(Options options = {}) : LeaseWorld(std::move(options)) { Warm(); }

  void Warm() {
    for (const Operations& question : questions) reader.Warm(question);
  }
  std::string Answers() {
    std::string all;
    for (const Operations& question : questions) all += reader.Checked(question).DebugString();
    return all;
  }
  std::string Bytes() { return BytesOf(reader.Last(read)); }
  size_t Holders() { return CountRows(KeyTag::kLeaseHolder); }

  // Up to the point where clients see the result. `base` is the snapshot that the files return to.
  void Transfer(uint64_t number, uint64_t base, bool is_replica) {
    const std::string n = "number: " + std::to_string(number);
    const std::string flags = is_replica ? " preempt: true read_only: true" : "";
    MustRun({Parsed("begin_transfer { " + n + flags + " }")});
    CHECK(Holders() == 0);
    const std::string pin = std::to_string(Snapshot("pin of " + n, /*for_transfer=*/false));
    MustRun({Parsed("pin_snapshot { " + n + " setup { checksum_key: '0123456789abcdef' pin: " +
                    pin + " base: " + std::to_string(base) + " } }")});
    while (MustRun({Parsed("revert_rows { " + n + " }")}).transfer().state().phase() <
           pb::TransferState::APPLIED) {
    }
    for (int i = 0; i < 20; ++i, AdvanceMs(250)) Answers();
    CHECK(Holders() == 0);
    const uint64_t final_pin = is_replica ? Snapshot("end of " + n, /*for_transfer=*/true) : 0;
    for (const std::string phase : {"COMMITTED", "SWITCHED", "DONE"}) {
      MustRun({Parsed("end_transfer { " + n + " phase: " + phase +
                      " final_pin: " + std::to_string(final_pin) + " }")});
    }
  }
  uint64_t Snapshot(const std::string& uuid, bool for_transfer = false) {
    pb::Operation begin;
    begin.mutable_begin_snapshot()->set_uuid(uuid);
    begin.mutable_begin_snapshot()->set_ends_transfer(for_transfer);
    return MustRun({begin}).snapshots().snapshots(0).number();
  }

  const pb::FileRef file = MakeFile("f", "first");
  FrontEnd& front_end = AddFrontEnd();
  LeaseClient reader{this, &front_end, "reader"};
  const Operations read = {PutFile(file), Read({})};
  const std::vector<Operations> questions = {
      read,
      {PutFile(file), AttributesOfCurrent()},
      {PutRoot(), Lookup("f"), GetFile(), AttributesOfCurrent(), Parsed("access { mask: 63 }")},
      {PutRoot(), Lookup("g")},
      {PutRoot(), Parsed("read_dir { max_entries: 9 max_bytes: 9000 want_attributes: true }")},
      {PutFile(file), Parsed("get_xattr { name: 'x' }")},
      {PutFile(file), Parsed("list_xattrs {}")}};
};

TEST_CASE("leases: attributes, names, absent names and data come without a call") {
  WarmWorld world;
  const int entries = world.leader->node.proposals;
  for (int second = 0; second < 10; ++second, world.AdvanceMs(1'000)) {
    for (const Operations& question : world.questions) CHECK(world.reader.Hits(question));
  }
  CHECK(world.leader->node.proposals == entries);
  CHECK(world.Bytes() == "first");
  world.Answers();
  world.RequireCleanStore();
}

TEST_CASE("leases: every kind of change is seen at once") {
  const std::map<std::string, Operations> changes = {
      {"chmod", {Lookup("f"), ChangeMode(0600)}},
      {"chown", {Lookup("f"), Parsed("set_attr { change { uid: 7 } }")}},
      {"utimes", {Lookup("f"), Parsed("set_attr { change { atime { time { seconds: 1 } } } }")}},
      {"truncate", {Lookup("f"), Parsed("set_attr { change { size: 2 } }")}},
      {"write", {Lookup("f"), Write({}, "later")}},
      {"punch", {Lookup("f"), Parsed("deallocate { length: 2 }")}},
      {"setxattr", {Lookup("f"), Parsed("set_xattr { name: 'x' value: 'y' }")}},
      {"mkdir", {Parsed("create { type: DIRECTORY name: 'g' }")}},
      {"link", {Lookup("f"), Parsed("save_file {}"), PutRoot(), Parsed("link { new_name: 'g' }")}},
      {"rename", {Parsed("save_file {}"), Parsed("rename { old_name: 'f' new_name: 'g' }")}},
      {"remove", {Remove("f")}}};
  for (const auto& [name, change] : changes) {
    for (const bool through_holder : {false, true}) {
      INFO(name << (through_holder ? " through the holder" : ""));
      WarmWorld world;
      LeaseClient writer(&world, through_holder ? &world.front_end : nullptr, "writer");
      const std::string before = world.Answers();
      const int64_t began_ms = world.now_ms();
      Operations operations = change;
      operations.insert(operations.begin(), PutRoot());
      REQUIRE(writer.Last(operations).error() == pb::FS_OK);
      CHECK(world.now_ms() == began_ms);  // it has waited for messages only
      CHECK(world.Answers() != before);
      CHECK(world.CountRows(KeyTag::kLeaseRecall) == 0);
      world.RequireCleanStore();
    }
  }
}

TEST_CASE("leases: a result from before a change is not served under the next lease") {
  WarmWorld world;
  world.MustRun({PutFile(world.file), Write({}, "later")});
  world.reader.Warm({PutFile(world.file), GetFile()});
  CHECK(world.Bytes() == "later");
}

TEST_CASE("leases: each user gets the answers for that user, also after chmod") {
  WarmWorld world;
  world.MustRun({PutFile(world.file), Parsed("set_attr { change { uid: 7 gid: 8 mode: 0640 } }")});
  REQUIRE(pb::Credentials::descriptor()->field_count() == 4);  // KeyOf names each of them
  const auto bytes_for = [&](uint32_t uid, std::vector<uint32_t> gids) {
    world.reader.credentials.set_uid(uid);
    world.reader.credentials.set_gid(uid);
    world.reader.credentials.mutable_gids()->Assign(gids.begin(), gids.end());
    world.reader.Warm({PutFile(world.file), Parsed("access { mask: 63 }")});
    world.Answers();
    return world.Bytes();
  };
  CHECK(bytes_for(7, {}) == "first");
  CHECK(bytes_for(9, {}) == "FS_ACCESS");
  CHECK(bytes_for(9, {8}) == "first");
  world.MustRun({PutFile(world.file), ChangeMode(0600)});
  CHECK(world.Bytes() == "FS_ACCESS");
  world.MustRun({PutRoot(), ChangeMode(0700)});
  CHECK(world.reader.Last({PutRoot(), Lookup("g")}).error() == pb::FS_ACCESS);
}

TEST_CASE("leases: one recall takes a file, and a second soon after takes its block") {
  WarmWorld world;
  const pb::FileRef second = world.MakeFile("second", "2");
  const pb::FileRef third = world.MakeFile("third", "3");
  world.reader.Warm({PutFile(third), GetFile()});
  world.reader.Warm({PutFile(second), GetFile()});
  world.AdvanceMs(2'000);
  world.MustRun({PutFile(second), ChangeMode(0600)});
  CHECK(world.reader.Hits(world.read));
  world.MustRun({PutFile(third), ChangeMode(0600)});
  CHECK(world.CountRows(KeyTag::kLeaseBlock) == 0);
}

TEST_CASE("leases: a busy reader gets a file soon after its last change") {
  LeaseWorld world;
  const pb::FileRef file = world.MakeFile("f", "first");
  LeaseClient reader(&world, &world.AddFrontEnd(), "reader");
  const Operations question = {PutFile(file), AttributesOfCurrent()};
  // Futile requests leave at 0, 1 and 3 s. For an occasional reader the next one leaves at 7 s.
  for (int ms = 0; ms < 6'000; ms += 100, world.AdvanceMs(100)) {
    if (ms < 3'500) world.MustRun({PutFile(file), Write({}, std::to_string(ms))});
    for (int i = 0; i < 5; ++i) reader.Checked(question);
  }
  CHECK(reader.Hits(question));
}

TEST_CASE("leases: usage, quotas and .snapshot are never cached") {
  WarmWorld world;
  world.MustRun({Parsed("put_quota { record { state: ACTIVE limit { files: 3 } } }")});
  world.Warm();
  const Operations usage = {PutFile(world.file),
                            Parsed("get_attr { want_usage: true want_quotas: true }")};
  const Operations snapshots = {PutRoot(), Lookup(".snapshot"), AttributesOfCurrent()};
  const std::string before = world.reader.Checked(usage).DebugString();
  world.reader.Checked(snapshots);
  world.MakeFile("other", "bytes");
  world.MustRun({Parsed("begin_snapshot { uuid: 'u' name: 'n' }")});
  CHECK(world.reader.Hits(world.read));
  CHECK(world.reader.Checked(usage).DebugString() != before);
  world.Warm();
  world.reader.Checked(snapshots);
  world.MustRun({Parsed("set_snapshot_directory { enabled: false }")});
  CHECK(world.reader.Last(snapshots).error() == pb::FS_NOENT);
  // A change that a quota refuses disturbs nobody.
  CHECK(world.Job({PutRoot(), Parsed("create { type: DIRECTORY name: 'g' }")}).error() ==
        pb::FS_DQUOT);
  for (const Operations& question : world.questions) CHECK(world.reader.Hits(question));
}

TEST_CASE("leases: a restore in place recalls everything") {
  WarmWorld world;
  const uint64_t old = world.Snapshot("old");
  world.MustRun({PutFile(world.file), Write({}, "later")});
  world.MakeFile("g", "new");
  world.Warm();
  REQUIRE(world.Bytes() == "later");
  world.Transfer(1, old, /*is_replica=*/false);
  CHECK(world.Bytes() == "first");
  CHECK(world.reader.Last({PutRoot(), Lookup("g")}).error() == pb::FS_NOENT);
  world.Warm();
  world.Answers();
  world.RequireCleanStore();
}

TEST_CASE("leases: a file system that becomes a replica shows each sync, and is read-only") {
  WarmWorld world;
  const uint64_t first = world.Snapshot("first");
  world.MustRun({PutFile(world.file), Write({}, "later")});
  const uint64_t later = world.Snapshot("later");
  world.Warm();
  const Operations may_write = {PutFile(world.file), Parsed("access { mask: 4 }")};
  world.reader.Warm(may_write);
  world.Transfer(1, first, /*is_replica=*/true);
  for (int i = 0; i < 20; ++i, world.AdvanceMs(250)) CHECK(world.Bytes() == "first");
  CHECK(world.reader.Last(may_write).access() == 0);
  world.Transfer(2, later, /*is_replica=*/true);
  CHECK(world.Bytes() == "later");
}

TEST_CASE("leases: none is left when a file system migrates, and the new group grants others") {
  WarmWorld world;
  const pb::Stateid open = world.reader.MustOpen("f");
  LeaseWorld::Replica* const from = world.leader;
  LeaseWorld::Replica* const to = world.AddEmptyGroup();
  to->node.Lead();
  const auto in = [&](LeaseWorld::Replica* group, const pb::Operation& operation) {
    world.leader = group;
    pb::SegmentRequest request;
    request.set_group(kFirstNamespaceGroup);
    *request.add_operations() = operation;
    const pb::OperationResult result = world.Run(nullptr, request).results(0);
    REQUIRE(pb::FsError_Name(result.error()) == "FS_OK");
    return result;
  };
  const std::string fs = "fs_id: " + std::to_string(kFs);
  const auto enter = [&](const std::string& state) {
    return Parsed("set_residence { " + fs + " residence { migration: 1 state: " + state + " } }");
  };
  in(from, enter("LEAVING"));
  for (int i = 0; i < 20; ++i, world.AdvanceMs(250)) world.Answers();
  CHECK(world.Holders() == 0);
  in(from, enter("SEALED"));
  in(to, enter("ARRIVING"));
  pb::Operation take = Parsed("take_rows { " + fs + " migration: 1 }");
  for (int taken = 0; !take.take_rows().batch().last(); ++taken) {
    *take.mutable_take_rows()->mutable_batch() =
        in(from,
           Parsed("send_rows { " + fs + " migration: 1 taken: " + std::to_string(taken) + " }"))
            .batch();
    in(to, take);
  }
  in(to, enter("SERVING"));
  world.MustRun({PutFile(world.file), Write({}, "later")});
  CHECK(BytesOf(world.reader.Last({PutFile(world.file), Read(open)})) == "later");
  world.Warm();
  world.Answers();
}

TEST_CASE("leases: a group that has gone back in time ends the leases that it has lost") {
  const bool had_holder = GENERATE(false, true);
  LeaseWorld world;
  const pb::FileRef file = world.MakeFile("f", "first");
  LeaseClient reader(&world, &world.AddFrontEnd(), "reader");
  const Operations read = {PutFile(file), Read({})};
  if (had_holder) reader.Warm(read);
  LeaseWorld::Replica* const image = world.CopyLeader();
  world.MustRun({PutFile(file), Write({}, "later")});
  reader.Warm(read);
  world.Elect(image);
  CHECK(BytesOf(reader.Last(read)) == "first");
  CHECK(reader.via->cache->stats().expiries == 1);
  reader.Warm(read);
  world.MustRun({PutFile(file), Write({}, "third")});
  CHECK(BytesOf(reader.Last(read)) == "third");
}

TEST_CASE("leases: cached reads keep a file warm, and its move to another class is seen") {
  WarmWorld world;
  const std::string fs = "fs_id: " + std::to_string(kFs);
  const std::string inode = " inodes: " + std::to_string(world.file.inode());
  const pb::Operation apply =
      Parsed("apply_lifecycle { " + fs + inode +
             " policy { version: 1 ia_after_days: 1 back_after_access: true } }");
  const auto is_news = [&] { return world.reader.Last(world.read).read_plan().note_access() != 0; };
  world.MustRun({apply});
  CHECK(world.reader.Hits(world.read));  // indexing has recalled nothing
  CHECK_FALSE(is_news());

  world.SkipDays(2);
  world.MustRun({Parsed("note_access { " + fs + " }")});  // an entry brings the time
  world.AdvanceMs(30'000);
  CHECK(is_news());
  CHECK(world.reader.Hits(world.read));
  CHECK(is_news());
  world.MustRun({Parsed("note_access { " + fs + inode + " }")});
  world.MustRun({apply});
  CHECK(world.reader.Hits(world.read));
  CHECK(world.MustRun({Parsed("list_merges { limit: 9 }")}).merges().merges().empty());

  world.SkipDays(2);
  world.MustRun({apply});
  world.Warm();
  const pb::MergesResult due = world.MustRun({Parsed("list_merges { limit: 9 }")}).merges();
  REQUIRE_FALSE(due.merges().empty());
  pb::NewBlob blob;
  blob.set_length(5);
  *blob.mutable_id() =
      ToProto(BlobId::Make(MakePlacementGroupId(StorageClass::kInfrequentAccess, false, 1),
                           due.merges(0).listed_ms(), 1, 0));
  world.MustRun({CommitOfRewrite(due.merges(0), &blob, false)});
  CHECK(world.reader.Last(world.read).read_plan().pieces(0).blob().id().low() == blob.id().low());
  world.Warm();
  CHECK(is_news());  // so that it comes back
}

TEST_CASE("leases: a follower answers once it has the grant, and only for leased inodes") {
  LeaseWorld world;
  const pb::FileRef quiet = world.MakeFile("quiet", "first");
  const pb::FileRef busy = world.MakeFile("busy", "first");
  LeaseClient reader(&world, &world.AddFrontEnd(), "reader");
  world.follower = world.CopyLeader();
  world.MustRun({PutFile(quiet), Write({}, "later")});
  for (int i = 0; i < 20; ++i, world.AdvanceMs(250)) {
    CHECK(BytesOf(reader.Last({PutFile(quiet), Read({})})) == "later");
  }
  REQUIRE(reader.via->cache->stats().blocks == 1);
  CHECK(reader.via->cache->stats().replica_reads == 0);

  world.MustRun({PutFile(busy), Write({}, "later")});
  world.follower = world.CopyLeader();
  world.MustRun({PutFile(busy), Write({}, "third")});
  CHECK(BytesOf(reader.Last({PutRoot(), Lookup("quiet"), Read({})})) == "later");
  CHECK(BytesOf(reader.Last({PutRoot(), Lookup("busy"), Read({})})) == "third");
  CHECK(reader.via->cache->stats().replica_reads == 1);
}

TEST_CASE("leases: a holder that is cut off stops answering before its writers go on") {
  WarmWorld world;
  const pb::FileRef other = world.MakeFile("other", "bytes");
  world.front_end.loses = [](const auto&) { return true; };
  const int64_t cut_ms = world.now_ms();
  world.MustRun({PutFile(other), Write({}, "not leased")});
  CHECK(world.now_ms() == cut_ms);
  world.MustRun({PutFile(world.file), Write({}, "later")});
  CHECK(world.now_ms() - cut_ms <= 3'000);
  CHECK(world.Bytes() == "FS_DELAY");
  world.front_end.loses = nullptr;
  for (int i = 0; i < 20; ++i, world.AdvanceMs(250)) CHECK(world.Bytes() == "later");
  world.Warm();
  world.RequireCleanStore();
}

TEST_CASE("leases: a holder that renews but returns nothing is expired") {
  WarmWorld world;
  world.front_end.loses = [](const auto& request) {
    return request.operations(0).has_change_leases();
  };
  const int64_t began_ms = world.now_ms();
  world.MustRun({PutFile(world.file), Write({}, "later")});
  CHECK(world.now_ms() - began_ms <= 6'000);
  CHECK(world.Bytes() == "later");
}

TEST_CASE("leases: they survive an election, and the new leader waits for a silent holder") {
  WarmWorld world;
  world.Elect(world.CopyLeader());
  world.AdvanceMs(5'000);
  CHECK(world.reader.Hits(world.questions[1]));
  world.front_end.cache = nullptr;
  world.AdvanceMs(1'000);
  world.Elect(world.CopyLeader());
  const int64_t elected_ms = world.now_ms();
  world.MustRun({PutFile(world.file), Write({}, "later")});
  CHECK(world.now_ms() - elected_ms >= 2'000);
  CHECK(world.now_ms() - elected_ms <= 3'000);
}

TEST_CASE("leases: a late copy of a change, or an expiry from another term, does nothing") {
  WarmWorld world;
  world.MustRun({PutFile(world.file), Write({}, "later")});
  world.Warm();
  const std::vector<pb::SegmentRequest> changes = world.front_end.changes;
  const std::string holder = std::to_string(changes.back().operations(0).change_leases().holder());
  for (const pb::SegmentRequest& change : changes) world.Run(nullptr, change);
  CHECK(
      world.Job({Parsed("expire_leases { term: 99 fs_id: 77 holder: " + holder + " }")}).error() ==
      pb::FS_STALE);
  const int64_t began_ms = world.now_ms();
  world.MustRun({PutFile(world.file), Write({}, "third")});
  CHECK(world.now_ms() == began_ms);
  CHECK(world.Bytes() == "third");
  world.AdvanceMs(3'000);
  CHECK(world.Holders() == 1);  // the second one, which nobody renews, has gone
  for (const std::string bad : {"wanted_blocks: 0xffffffffffffffff", "opens { state: 5 seqid: 1 }",
                                "wanted_clients { client_id: 1 }"}) {
    CHECK(world.Job({Parsed("change_leases { holder: " + holder + " " + bad + " }")}).error() ==
          pb::FS_INVAL);
  }
}

TEST_CASE("leases: an idle front-end, or one that stops, leaves no row") {
  WarmWorld world;
  world.reader.MustOpen("f");
  if (GENERATE(false, true)) {
    world.front_end.cache->Leave();
    world.AdvanceMs(50);
    CHECK(world.Bytes() == "first");
  } else {
    world.AdvanceMs(62'000);
    CHECK(world.front_end.cache->stats().bytes == 0);
  }
  CHECK(world.front_end.cache->HasLeft());
  for (const KeyTag tag : {KeyTag::kLeaseHolder, KeyTag::kLeaseBlock, KeyTag::kLeaseClaim}) {
    CHECK(world.CountRows(tag) == 0);
  }
  CHECK(world.CountRows(KeyTag::kLostOpens, kFs) == 0);
}

TEST_CASE("leases: none is granted with read_leases off") {
  LeaseWorld world(LeaseWorld::Options{.read_leases = false});
  world.MakeFile("f", "first");
  LeaseClient reader(&world, &world.AddFrontEnd(), "reader");
  for (int i = 0; i < 40; ++i, world.AdvanceMs(250)) {
    CHECK_FALSE(reader.Hits({PutRoot(), Lookup("f")}));
  }
  CHECK(world.CountRows(KeyTag::kLeaseHolder) == 0);
  CHECK(reader.via->changes.size() <= 5);  // it backs off
}

TEST_CASE("leases: a session that the leader has not seen lately goes to the leader") {
  WarmWorld world;
  world.MustRun({DestroySession(world.reader.session())});
  world.reader.caller.needs_leader = true;
  CHECK(world.Bytes() == "FS_BADSESSION");
}

TEST_CASE("leases: the cache stays within its memory, and keeps what is used") {
  constexpr size_t kMaxBytes = 2 << 20;
  WarmWorld world({.cache = {.max_bytes = kMaxBytes}});
  const pb::FileRef large = world.MakeFile("large", std::string(16'000, 'x'));
  world.reader.Warm({PutFile(large), GetFile()});
  pb::Operation read = Parsed("read_plan { count: 16000 }");
  for (int offset = 0; offset < 300; ++offset) {
    read.mutable_read_plan()->set_offset(offset);
    REQUIRE(BytesOf(world.reader.Last({PutFile(large), read})).size() == 16'000u - offset);
    REQUIRE(world.front_end.cache->stats().bytes <= kMaxBytes);
    REQUIRE(world.reader.Hits(world.read));
  }
  CHECK(world.front_end.cache->stats().bytes > kMaxBytes / 2);
}

}  // namespace
}  // namespace openefs::metadata::testing
