// What the simulation does not show: costs, placement, opens and locks, data, and the end of it
// all.
#include "common/blob_ids.h"
#include "control/cluster/groups/jobs.h"
#include "control/cluster/groups/migration.h"
#include "control/cluster/groups/shard_plan.h"
#include "metadata/contract/client_id.h"
#include "metadata/contract/shard_choice.h"
#include "metadata/service/request_check.h"
#include "metadata/state/parts.h"
#include "tests/metadata/state/data_operations.h"
#include "tests/shards/tree.h"

namespace openefs::shards {
namespace {

namespace ops = metadata::testing;
namespace keys = metadata::keys;
using metadata::KeyTag;
using Shards = std::vector<int>;

// The shards to which the request itself goes.
Shards HopsOf(Tree& tree, Compound compound, pb::FsError error = pb::FS_OK) {
  Shards hops;
  tree.cluster.before = [&hops](const pb::SegmentRequest& request) {
    if (!request.operations(0).has_end_leg()) hops.push_back(ShardNumber(request.fs_id()));
  };
  REQUIRE(tree.Error(std::move(compound)) == error);
  tree.cluster.before = [](auto&) {};
  return hops;
}

struct Opened {
  pb::FileRef file;
  pb::Stateid stateid;
};

Opened OpenIn(Tree& tree, int shard, const std::string& name) {
  const auto response =
      tree.Run({ops::PutFile(tree.in[shard]), ops::Open(name, 3, "o", pb::Open::UNCHECKED)});
  REQUIRE(Last(response).error() == pb::FS_OK);
  return {response.registers().current(), Last(response).open().stateid()};
}

size_t CountRows(Tree& tree, KeyTag tag) {
  size_t rows = 0;
  for (const GroupId group : migration::kGroups)
    rows += tree.cluster.world().store(group).Under(keys::Prefix(keys::kClusterWide, tag)).size();
  return rows;
}

pb::Operation WriteBlob(Tree& tree) {
  pb::Operation operation;
  pb::WriteCommit* write = operation.mutable_write_commit();
  write->set_length(100'000);
  write->mutable_blob()->set_length(100'000);
  *write->mutable_blob()->mutable_id() = ToProto(BlobId::Make(1, tree.cluster.world().now_ms(), 7));
  return operation;
}

// Directories of the second level go round the shards.
pb::FileRef DirectoryIn(Tree& tree, int shard) {
  for (std::string name = "d";; name += "d") {
    const pb::FileRef made = tree.Must(Mkdir(tree.in[3], name + std::to_string(shard)));
    if (ShardNumber(made.fs_id()) == shard) return made;
  }
}

}  // namespace

TEST_CASE("a COMPOUND that needs two shards costs two hops") {
  Tree tree;
  CHECK(HopsOf(tree, Create(tree.in[1], "f")) == Shards{1});
  CHECK(HopsOf(tree, Rename(tree.in[1], "f", tree.in[1], "g")) == Shards{1});
  CHECK(HopsOf(tree, Lookup(tree.root, "2")) == Shards{0, 2});
  CHECK(HopsOf(tree, LookupParent(tree.in[2])) == Shards{2, 0});
  CHECK(HopsOf(tree, Link(tree.Must(Lookup(tree.in[1], "g")), tree.in[3], "h")) == Shards{1, 3});
  CHECK(HopsOf(tree, Rename(tree.in[1], "g", tree.in[2], "g")) == Shards{1, 2});
  CHECK(HopsOf(tree, Open(tree.in[2], "g")) == Shards{2, 1});
  CHECK(HopsOf(tree, Remove(tree.in[2], "g")) == Shards{2, 1});
  CHECK(HopsOf(tree, Remove(tree.root, "2")) == Shards{0, 2});
  CHECK(HopsOf(tree, Mkdir(tree.root, "a")).size() <= 2);
  CHECK(HopsOf(tree, Mkdir(tree.root, "b")).size() <= 2);
}

TEST_CASE("a rename over a file costs two hops, whichever of the two shards has which file") {
  const int moved = GENERATE(1, 2), replaced = GENERATE(1, 2);
  const bool was_linked = GENERATE(false, true);
  CAPTURE(moved, replaced, was_linked);
  Tree tree;
  const pb::FileRef old = tree.Must(Create(tree.in[replaced], "old"));
  tree.Must(was_linked ? Link(old, tree.in[2], "g")
                       : Rename(tree.in[replaced], "old", tree.in[2], "g"));
  for (int again = 0; again < 2; ++again) {
    tree.Must(Create(tree.in[moved], "new"));
    tree.Must(Rename(tree.in[moved], "new", tree.in[1], "f"));
    CHECK(HopsOf(tree, Rename(tree.in[1], "f", tree.in[2], "g")) == Shards{1, 2});
  }
  CHECK(tree.Error(GetAttr(old)) == (was_linked ? pb::FS_OK : pb::FS_STALE));
  tree.Check();
}

TEST_CASE("a rename or link over two shards costs two hops, however its directories are spread") {
  const int source = GENERATE(1, 2), target = GENERATE(1, 2);
  const int old_part = GENERATE(0, 1, 2), new_part = GENERATE(0, 1, 2);  // 0: an old name
  const int moved = GENERATE(0, 1, 2), replaced = GENERATE(0, 1, 2);     // 0: there is no file
  CAPTURE(source, target, old_part, new_part, moved, replaced);
  if (source == target && (old_part == 0) != (new_part == 0)) return;
  Tree tree;
  const pb::FileRef homes[] = {tree.root, DirectoryIn(tree, 1), DirectoryIn(tree, 2)};
  const auto name = [&](int directory, int part, int home, const std::string& prefix) {
    if (part != 0) tree.Run(Spread(tree.in[directory]));
    const std::string chosen = tree.NameInPart(part, prefix);
    if (home != 0)
      tree.Must(Link(tree.Must(Create(homes[home], prefix)), tree.in[directory], chosen));
    return chosen;
  };
  const std::string from = name(source, old_part, moved, "f");
  const std::string to = name(target, new_part, replaced, "g");
  const pb::FileRef linked = tree.Must(Create(homes[source], "linked"));
  CHECK(HopsOf(tree, Link(linked, tree.in[target], tree.NameInPart(new_part, "h"))).size() <= 2);
  CHECK(HopsOf(tree, Rename(tree.in[source], from, tree.in[target], to),
               moved == 0 ? pb::FS_NOENT : pb::FS_OK)
            .size() <= 2);
  tree.Check();
}

TEST_CASE("a directory gets another name in its spread parent by two hops") {
  Tree tree;
  const pb::FileRef parent = DirectoryIn(tree, 1);
  std::string name = "old";
  REQUIRE(tree.Must(Mkdir(parent, name)).fs_id() == parent.fs_id());
  tree.Must(Spread(parent));
  for (const int part : {2, 2, 1}) {
    const std::string from = std::exchange(name, tree.NameInPart(part, name + "y"));
    CHECK(HopsOf(tree, Rename(parent, from, parent, name)) == Shards{1, 2});
  }
  tree.Check();
}

TEST_CASE("a rename into a spread directory visits the directory and the name's part") {
  Tree tree;
  tree.Must(Spread(tree.in[2]));
  const int part = GENERATE(1, 2, 3);
  const std::string name = tree.NameInPart(part, "g");
  for (int again = 0; again < 2; ++again) {
    tree.Must(Create(tree.in[1], "f"));
    CHECK(HopsOf(tree, Rename(tree.in[1], "f", tree.in[2], name)) ==
          (part == 3 ? Shards{1, 2, 3} : Shards{1, 2}));
  }
  tree.Check();
}

// As during `openefs cluster upgrade`, which raises the rules of one group after the other.
TEST_CASE("a rename is right although the index of foreign names is not") {
  Tree tree;
  const GroupId older = migration::kGroups[GENERATE(1, 2)];  // of shard 1, or of shard 2
  const auto publish = [&] {
    tree.Must(Create(tree.in[1], "f"));
    return HopsOf(tree, Rename(tree.in[1], "f", tree.in[2], "g"));
  };
  const bool lives_on = GENERATE(false, true);
  (void)publish();
  if (lives_on) tree.Must(Link(tree.Must(Lookup(tree.in[2], "g")), tree.in[1], "kept"));
  tree.cluster.world().rules[older] = metadata::kRulesForeignNames - 1;
  (void)publish();
  tree.cluster.world().rules.clear();
  CHECK(publish() == Shards{1, 2, 1});
  CHECK(publish() == Shards{1, 2});
  if (lives_on) CHECK(tree.Stat(tree.Must(Lookup(tree.in[1], "kept"))).nlink() == 1);
  tree.Check();
}

TEST_CASE(
    "directories below the second level stay with their parents, until that shard is fuller") {
  Tree tree;
  const pb::FileRef second = tree.Must(Mkdir(tree.in[1], "d"));
  const auto shards_of_new = [&](const std::string& prefix) {
    std::set<FileSystemId> shards;
    for (const char* name : {"a", "b", "c", "d"})
      shards.insert(tree.Must(Mkdir(second, prefix + name)).fs_id());
    return shards;
  };
  CHECK(shards_of_new("early") == std::set{second.fs_id()});
  for (int i = 0; i < 10'000; ++i) tree.Must(Create(second, std::to_string(i)));
  CHECK(shards_of_new("late").size() == Tree::kShards);
}

TEST_CASE("a directory's move that shard 0 decides keeps the move lock until it is applied") {
  Tree tree;
  const pb::FileRef below = tree.Must(Mkdir(tree.in[2], "below"));
  tree.Must(Rename(tree.root, "2", tree.in[1], "d"));
  const size_t dying = tree.cluster.AddFrontEnd();
  tree.cluster.after = [&](auto&, const pb::SegmentResponse& response) {
    if (response.has_decided()) tree.cluster.Kill(dying);
  };
  (void)tree.cluster.Await(dying, tree.slot.Next(Rename(tree.in[1], "d", tree.in[0], "d")));
  CHECK(tree.Error(Rename(tree.root, "0", below, "loop")) == pb::FS_INVAL);
  tree.Check();
}

TEST_CASE("a slow transaction does not starve among quick ones") {
  Tree tree;
  tree.Must(Create(tree.in[1], "f"));
  int attempts = 0;
  tree.cluster.before = [&](const pb::SegmentRequest& request) {
    if (request.travel().crossing().transaction() == 0) return;
    ++attempts;
    for (int later = 0; later < 100; ++later) {
      pb::Operation end;
      end.mutable_fence_leg()->mutable_id()->set_transaction(
          MakeInodeId(1, 1000 * attempts + later));
      (void)tree.cluster.RunIn(2, end);
    }
  };
  tree.Must(Rename(tree.in[1], "f", tree.in[2], "f"));
  CHECK(attempts == 2);
}

TEST_CASE("readers that meet one transaction end its legs once") {
  Tree tree;
  const size_t dying = tree.cluster.AddFrontEnd();
  int ends = 0, answers = 0;
  tree.cluster.after = [&](const pb::SegmentRequest& request, const pb::SegmentResponse& response) {
    if (response.has_decided()) tree.cluster.Kill(dying);
    ends += request.operations(0).has_end_leg();
  };
  (void)tree.cluster.Await(dying, tree.slot.Next(Spread(tree.in[1])));
  for (int i = 0; i < 100; ++i)
    tree.cluster.Execute(tree.front_end, tree.slot.Next(Lookup(tree.in[1], "x")),
                         [&](auto response) { answers += response.ok(); });
  tree.cluster.RunForMs(1'000);
  CHECK(answers == 100);
  CHECK(ends < 20);
}

TEST_CASE("a slot comes back to a shard after billions of requests in others") {
  Tree tree;
  tree.Must(Create(tree.in[1], "f"));
  tree.slot.sequence_id += 3'000'000'000;
  tree.Must(Create(tree.in[1], "g"));
}

TEST_CASE("an open file outlives its name in another shard") {
  Tree tree;
  const auto [file, stateid] = OpenIn(tree, 1, "f");
  tree.Must(Rename(tree.in[1], "f", tree.in[2], "f"));
  tree.Must(Remove(tree.in[2], "f"));
  tree.Must({ops::PutFile(file), ops::Write(stateid, "kept")});
  CHECK(tree.Error(Link(file, tree.in[3], "back")) == pb::FS_NOENT);
  tree.Must({ops::PutFile(file), ops::Close(stateid)});
  CHECK(tree.Error(GetAttr(file)) == pb::FS_STALE);
  tree.Check();
}

TEST_CASE("locks migrate with their shard, and end everywhere with their client") {
  Tree tree;
  const auto [file, stateid] = OpenIn(tree, 1, "f");
  tree.Must({ops::PutFile(file), ops::LockNew(stateid, "l", true, 0, 10)});
  tree.cluster.Migrate(1, 1);  // to the group of shards 0 and 3, which know the client too
  Slot other{tree.cluster.Mount("other", 1)};
  const auto test = [&] {
    return Last(tree.Send(other.Next({ops::PutFile(file), ops::TestLock("m", true, 0, 1)})))
        .error();
  };
  CHECK(test() == pb::FS_DENIED);
  (void)tree.cluster.Mount("host", 2);
  tree.cluster.away = 3;  // another shard does not hear of it yet
  tree.cluster.Tend();
  CHECK(test() == pb::FS_OK);
  CHECK(tree.Error(Create(tree.in[1], "g")) == pb::FS_BADSESSION);
  tree.cluster.away = 0;
  tree.Check();
}

TEST_CASE("stateids lead to their shards") {
  Tree tree;
  const Opened one = OpenIn(tree, 1, "f"), two = OpenIn(tree, 2, "f"),
               closed = OpenIn(tree, 3, "f");
  tree.Must({ops::PutFile(closed.file), ops::Close(closed.stateid)});
  pb::Operation operation;
  for (const Opened& each : {one, closed, two})
    *operation.mutable_test_stateid()->add_stateids() = each.stateid;
  CHECK(Last(tree.Run({operation})).test_stateid().ShortDebugString() ==
        "errors: FS_OK errors: FS_BAD_STATEID errors: FS_OK");
  *operation.mutable_free_stateid()->mutable_stateid() = two.stateid;
  CHECK(tree.Error({operation}) == pb::FS_LOCKS_HELD);
  CHECK(tree.Error({ops::PutFile(one.file), ops::Read(two.stateid)}) == pb::FS_BAD_STATEID);
}

TEST_CASE("a shard that a WRITE only passes does not collect its blob") {
  Tree tree;
  tree.Must(Link(tree.Must(Create(tree.in[1], "f")), tree.in[2], "f"));
  const auto write = tree.slot.Next({ops::PutFile(tree.in[2]), ops::Lookup("f"), WriteBlob(tree)});
  CHECK(Last(tree.Send(write)).error() == pb::FS_OK);
  tree.Must(Remove(tree.in[2], "f"));
  CHECK(Last(tree.Send(write)).error() == pb::FS_SEQ_MISORDERED);
  CHECK(CountRows(tree, KeyTag::kCollectQueue) == 0);
}

TEST_CASE(
    "a request that a front-end has ended does not go on in another shard, or the other way "
    "round") {
  Tree tree;
  const auto request =
      tree.slot.Next({ops::PutFile(tree.root), ops::Lookup("1"), Chmod({}, kReadOnly)[1]});
  pb::SegmentRequest refusal = request;
  refusal.clear_operations();
  refusal.add_operations()->mutable_refuse_write()->set_error(pb::FS_NOT_SAME);
  refusal.set_first_operation_index(3);
  const bool is_refused_first = GENERATE(false, true);
  (void)tree.Send(is_refused_first ? refusal : request);
  CHECK(Last(tree.Send(is_refused_first ? request : refusal)).error() == pb::FS_SEQ_FALSE_RETRY);
  CHECK(tree.Stat(tree.in[1]).mode() == (is_refused_first ? kWritable : kReadOnly));
}

TEST_CASE("a full shard refuses what adds to it, and lets files be opened and removed") {
  Tree tree;
  const pb::FileRef file = tree.Must(Create(tree.in[1], "f"));
  tree.cluster.before = [](pb::SegmentRequest& request) {
    request.mutable_travel()->set_lacks_room(true);
  };
  CHECK(tree.Error(Create(tree.in[1], "g")) == pb::FS_NOSPC);
  CHECK(tree.Error(Mkdir(tree.root, "d")) == pb::FS_NOSPC);
  CHECK(tree.Error(Link(file, tree.in[2], "g")) == pb::FS_NOSPC);
  tree.Must(Open(tree.in[1], "f"));
  tree.Must(Remove(tree.root, "2"));
  tree.Check();
}

TEST_CASE("new directories pass a group by that is full or away") {
  Tree tree;
  tree.cluster.crowded_shards = {1};
  SECTION("full") {
    tree.cluster.before = [](pb::SegmentRequest& request) {
      request.mutable_travel()->set_lacks_room(ShardNumber(request.fs_id()) == 1);
    };
  }
  SECTION("away") { tree.cluster.away = 2; }
  std::multiset<int> shards;
  for (int i = 0; i < 6; ++i)
    shards.insert(ShardOf(tree.Must(Mkdir(tree.root, "d" + std::to_string(i))).inode()));
  CHECK(shards == std::multiset{0, 0, 2, 2, 3, 3});
}

TEST_CASE("new directories go round all shards if all are crowded") {
  Tree tree;
  tree.cluster.crowded_shards = {0, 1, 2, 3};
  std::set<FileSystemId> shards;
  for (const char* name : {"a", "b", "c", "d"})
    shards.insert(tree.Must(Mkdir(tree.root, name)).fs_id());
  CHECK(shards.size() == Tree::kShards);
}

TEST_CASE("a client's id names its file system, whichever group has made it") {
  Tree tree;
  tree.cluster.Migrate(0, 3);
  const uint64_t before = metadata::ClientOfSession(tree.slot.session_id);
  const uint64_t after = metadata::ClientOfSession(tree.cluster.Mount("other", 1));
  CHECK(metadata::PrefixOfClient(before) == metadata::PrefixOfClient(after));
}

TEST_CASE("another user does not take the name of a client whose opens are in other shards") {
  Tree tree;
  (void)OpenIn(tree, 1, "f");
  auto request = metadata::SegmentFor(tree.cluster.fs(), ops::ExchangeId("host", 2));
  request.mutable_credentials()->set_uid(kUser);
  CHECK(Last(tree.Send(request)).error() == pb::FS_CLID_INUSE);
  tree.cluster.world().lapsed.insert(metadata::ClientOfSession(tree.slot.session_id));
  CHECK(Last(tree.Send(request)).error() == pb::FS_OK);
}

TEST_CASE("a SETATTR that changes nothing locks no part of a spread directory") {
  Tree tree;
  tree.Must(Spread(tree.in[1]));
  Compound empty = Chmod(tree.in[1], kWritable);
  empty[1].mutable_set_attr()->clear_change();
  int legs = 0;
  tree.cluster.before = [&](auto& request) { legs += request.operations(0).has_end_leg(); };
  tree.Must(empty);
  CHECK(legs == 0);
}

TEST_CASE("the parts of a spread directory are asked in the turn of the client that waits") {
  Tree tree;
  tree.Must(Spread(tree.in[1]));
  std::set<uint64_t> clients;
  tree.cluster.before = [&](auto& request) {
    clients.insert(metadata::RequesterOf(request).client);
  };
  (void)tree.Stat(tree.in[1]);
  CHECK(clients == std::set{metadata::ClientOfSession(tree.slot.session_id)});
}

TEST_CASE("LOOKUPP ends at the root of an export, across shards") {
  Tree tree;
  tree.Must(Rename(tree.root, "2", tree.in[1], "2"));
  tree.Must(Rename(tree.root, "3", tree.in[2], "3"));
  const auto up = [&](int from) {
    Compound compound = LookupParent(tree.in[from]);
    *compound.back().mutable_lookup_parent()->mutable_root() = tree.in[1];
    return tree.Error(compound);
  };
  CHECK(up(3) == pb::FS_OK);
  CHECK(up(1) == pb::FS_NOENT);
  tree.Must(Rename(tree.in[1], "2", tree.root, "2"));
  CHECK(up(3) == pb::FS_NOENT);
}

TEST_CASE("a spread directory looks like one directory") {
  Tree tree;
  const pb::FileRef directory = tree.in[1];
  tree.Must(Create(directory, "old"));
  tree.Must(Spread(directory));
  const pb::Attributes before = tree.Stat(directory);
  const std::string name = tree.NameInPart(3, "d");
  const pb::FileRef child = tree.Must(Mkdir(directory, name));
  const pb::Attributes after = tree.Stat(directory);
  CHECK(after.change() > before.change());
  CHECK(after.mtime().SerializeAsString() != before.mtime().SerializeAsString());
  CHECK(after.nlink() == 3);
  CHECK(tree.Must(LookupParent(child)).inode() == directory.inode());
  CHECK(tree.Dump(directory) == "/old 700 1 0\n/" + name + " 700 2 0\n");
  Compound touch = Chmod(directory, kWritable);
  touch.back().mutable_set_attr()->mutable_change()->mutable_mtime()->mutable_time()->set_seconds(
      5);
  tree.Must(touch);
  CHECK(tree.Stat(directory).mtime().seconds() == 5);
  CHECK(Last(tree.Run(Remove(directory, "old"))).change().partial());
  CHECK(tree.Error(Remove(tree.root, "1")) == pb::FS_NOTEMPTY);
  tree.Must(Remove(directory, name));
  tree.Must(Remove(tree.root, "1"));
  tree.Check();
}

TEST_CASE("new names of a spread directory come to pass its own shard by") {
  Tree tree;
  const std::string old = tree.NameInPart(2, "old");
  tree.Must(Create(tree.in[1], old));
  tree.Must(Spread(tree.in[1]));
  tree.Must(Create(tree.in[1], tree.NameInPart(2, "learns")));
  CHECK(HopsOf(tree, Create(tree.in[1], tree.NameInPart(2, "permits"))) == Shards{1, 2});
  CHECK(HopsOf(tree, Create(tree.in[1], tree.NameInPart(3, "new"))) == Shards{3});
  CHECK(tree.Error(Create(tree.in[1], old)) == pb::FS_EXIST);
}

TEST_CASE("a retry finds its note where a name's part lies in the directory's own shard") {
  Tree tree;
  const std::string name = tree.NameInPart(1, "f");
  tree.Must(Spread(tree.in[1]));
  tree.Must(Link(tree.Must(Create(tree.in[2], "f")), tree.in[1], name));
  for (const char* other : {"learns", "permits"})
    tree.Must(Create(tree.in[1], tree.NameInPart(2, other)));
  const pb::SegmentRequest remove = tree.slot.Next(Remove(tree.in[1], name));
  CHECK(Last(*tree.cluster.Await(tree.cluster.AddFrontEnd(), remove)).error() == pb::FS_OK);
  CHECK(Last(tree.Send(remove)).error() == pb::FS_OK);
}

TEST_CASE("a directory is spread over many slow shards while others wait for it") {
  Cluster cluster(1, 256);
  Slot slot{cluster.Mount("host", 1)};
  cluster.least_delay_ms = 45;
  cluster.Execute(cluster.AddFrontEnd(), metadata::SegmentAt(cluster.root(), Spread({}).back()),
                  [](auto) {});
  const size_t other = cluster.AddFrontEnd();
  cluster.RunForMs(100);
  const pb::SegmentRequest create = slot.Next(Create(cluster.root(), "f"));
  while (!cluster.Await(other, create).ok()) cluster.Tend();
  cluster.RunForMs(60'000);
  CHECK(Last(*cluster.Await(other, slot.Next(GetAttr(cluster.root())))).attributes().lacks_parts());
}

TEST_CASE("a directory does not move into a file of another shard") {
  Tree tree;
  CHECK(tree.Error(Rename(tree.root, "1", tree.Must(Create(tree.in[2], "f")), "d")) ==
        pb::FS_NOTDIR);
  tree.Check();
}

TEST_CASE("a large directory is spread when it is busy, and not otherwise") {
  Tree tree;
  uint64_t made = 0;
  const auto make = [&](uint64_t files, int64_t pause_ms) {
    for (const uint64_t end = made + files; made < end; tree.cluster.RunForMs(pause_ms)) {
      Compound compound;
      for (int i = 0; i < 20; ++i)
        std::ranges::copy(Create(tree.in[1], std::to_string(made++)), std::back_inserter(compound));
      REQUIRE(Last(*tree.cluster.Await(tree.front_end, tree.slot.Next(compound))).error() ==
              pb::FS_OK);
    }
    return tree.Stat(tree.in[1]).lacks_parts();
  };
  CHECK_FALSE(make(metadata::kEntriesToSpread - 20, 0));
  CHECK_FALSE(make(3'000, 40));
  CHECK(make(3'000, 0));
  CHECK(static_cast<uint64_t>(std::ranges::count(tree.Dump(tree.in[1]), '\n')) == made);
}

TEST_CASE("every shard tells the usage of all") {
  Tree tree;
  tree.cluster.Tend();
  Compound df = GetAttr(tree.in[2]);
  df.back().mutable_get_attr()->set_want_usage(true);
  CHECK(Last(tree.Run(df)).attributes().fs_bytes_used() == (1 + Tree::kShards) * 6 * 1024);
}

TEST_CASE("nothing is left of a Max I/O file system that is deleted") {
  Tree tree;
  tree.Must({ops::PutFile(OpenIn(tree, 1, "f").file), WriteBlob(tree)});
  tree.Must(Rename(tree.in[1], "f", tree.in[2], "f"));
  tree.Must(Spread(tree.in[3]));
  for (int i = 0; i < 20'000; ++i) tree.Must(Create(tree.in[2], std::to_string(i)));
  tree.cluster.away = 2;
  REQUIRE_FALSE(tree.cluster.Await(tree.front_end, tree.slot.Next(Remove(tree.in[2], "f"))).ok());
  tree.cluster.away = 0;
  tree.cluster.Delete();
  CHECK(tree.cluster.world().State().file_systems().empty());
  CHECK(CountRows(tree, KeyTag::kCollectQueue) == 1);
  CHECK(CountRows(tree, KeyTag::kClient) == 1);  // which has a lease
  for (const GroupId group : migration::kGroups) {
    const migration::Store& store = tree.cluster.world().store(group);
    CHECK(store.All().size() == store.Under(metadata::EncodeU64(keys::kClusterWide)).size());
    CHECK(store.most_rows() < metadata::kEntryRows);
  }
}

TEST_CASE("shards of a file system that is being deleted stay where they are") {
  Cluster cluster(1, 8);
  for (uint32_t shard = 0; shard < 8; ++shard) cluster.Migrate(shard, 2);
  const bool is_deleted = GENERATE(false, true);
  pb::Operation purge;
  purge.mutable_purge_file_system()->set_fs_id(cluster.fs());
  if (is_deleted) REQUIRE(cluster.RunIn(0, purge).error() == pb::FS_OK);
  cluster.RunJob(*control::MakeBalanceShardsJob());
  CHECK(cluster.world().RecordOf(ShardId(cluster.fs(), 7)).has_migration() == !is_deleted);
}

TEST_CASE("shards move until they lie evenly in the groups") {
  Cluster cluster(1, 8);
  for (uint32_t shard = 0; shard < 8; ++shard) cluster.Migrate(shard, 1);
  pb::ClusterState state = cluster.world().State();
  for (pb::MetadataGroup& group : *state.mutable_metadata_groups()) {
    group.mutable_nodes()->Resize(3, 1);
  }
  const bool is_crowded = GENERATE(false, true);
  state.mutable_metadata_groups(1)->set_crowded(is_crowded);
  std::map<GroupId, int> moves;
  while (const auto move = control::PlanShardMove(state)) {
    state.mutable_file_systems(ShardNumber(move->shard))->set_groups(0, move->to);
    REQUIRE(++moves[move->to] <= 4);
  }
  CHECK(moves[2] + moves[3] == (is_crowded ? 4 : 5));
  CHECK((moves[3] == 0) == is_crowded);
}

TEST_CASE("the first group gets no shards while it is crowded") {
  Cluster cluster(1, 8);
  for (uint32_t shard = 0; shard < 8; ++shard) cluster.Migrate(shard, 2);
  pb::ClusterState state = cluster.world().State();
  state.mutable_metadata_groups(0)->mutable_nodes()->Resize(3, 1);
  REQUIRE(control::PlanShardMove(state).has_value());
  state.set_first_group_crowded(true);
  CHECK_FALSE(control::PlanShardMove(state).has_value());
  CHECK(control::PlaceShards(state, 2, 3).value() == std::vector<GroupId>{2, 2});
}

TEST_CASE("after a move that failed, another shard goes to another group") {
  Cluster cluster(1, 8);
  for (uint32_t shard = 0; shard < 8; ++shard) cluster.Migrate(shard, 2);
  pb::Operation put;
  pb::MetadataGroup& whole = *put.mutable_put_metadata_group()->mutable_group();
  whole = cluster.world().State().metadata_groups(1);
  for (const NodeId node : {2, 3}) whole.add_nodes(node);
  REQUIRE(cluster.world().Run(kSystemGroup, put).error() == pb::FS_OK);
  const auto record = [&](uint32_t shard) {
    return cluster.world().RecordOf(ShardId(cluster.fs(), shard));
  };
  const auto job = control::MakeBalanceShardsJob();
  cluster.RunJob(*job);
  REQUIRE(record(7).has_migration());
  const GroupId failed = record(7).migration().to();
  migration::Wire wire(&cluster.world());
  REQUIRE(control::GiveUpMigration(wire, record(7), "a test").ok());
  cluster.EndMigrations();
  cluster.RunJob(*job);
  REQUIRE(record(6).has_migration());
  CHECK(record(6).migration().to() != failed);
}

}  // namespace openefs::shards
