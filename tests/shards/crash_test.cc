// Whoever comes after a death finds all of a transaction or nothing, and a retry has its effect
// once.
#include "tests/shards/tree.h"

namespace openefs::shards {
namespace {

struct Case {
  const char* name;
  Compound (*prepare)(Tree&);
};

// A file of shard `from` gets a name in the directory of shard `to`.
void Bring(Tree& tree, int from, int to, const std::string& name) {
  tree.Must(Create(tree.in[from], name));
  tree.Must(Rename(tree.in[from], name, tree.in[to], name));
}

Compound MkdirElsewhere(Tree& tree) {
  for (std::string name = "d"; ShardOf(tree.Must(Mkdir(tree.root, name)).inode()) != 0;)
    name += "d";
  return Mkdir(tree.root, "new");
}

const Case kCases[] = {
    {"mkdir", MkdirElsewhere},
    {"rmdir", [](Tree& t) { return Remove(t.root, "2"); }},
    {"unlink", [](Tree& t) { return Bring(t, 1, 2, "f"), Remove(t.in[2], "f"); }},
    {"link", [](Tree& t) { return Link(t.Must(Create(t.in[1], "f")), t.in[2], "g"); }},
    {"rename", [](Tree& t) { return Bring(t, 1, 1, "f"), Rename(t.in[1], "f", t.in[2], "g"); }},
    {"rename over four shards",
     [](Tree& t) {
       return Bring(t, 0, 1, "f"), Bring(t, 3, 2, "g"), Rename(t.in[1], "f", t.in[2], "g");
     }},
    {"rename over a file of the source's shard",
     [](Tree& t) {
       return Bring(t, 1, 1, "f"), Bring(t, 1, 2, "g"), Rename(t.in[1], "f", t.in[2], "g");
     }},
    {"rename that takes a part along",
     [](Tree& t) {
       t.Must(Create(t.in[1], "f")), t.Must(Spread(t.in[2]));
       return Rename(t.in[1], "f", t.in[2], t.NameInPart(1, "g"));
     }},
    {"link that takes a part along",
     [](Tree& t) {
       t.Must(Spread(t.in[2]));
       return Link(t.Must(Create(t.in[1], "f")), t.in[2], t.NameInPart(1, "g"));
     }},
    {"directory move that comes back", [](Tree& t) { return Rename(t.root, "0", t.in[2], "h"); }},
    {"unlink in a part",
     [](Tree& t) {
       t.Must(Create(t.in[1], "f")), t.Must(Spread(t.in[1]));
       t.Must(Rename(t.in[1], "f", t.in[1], t.NameInPart(2, "g")));
       return Remove(t.in[1], t.NameInPart(2, "g"));
     }},
    {"directory move",
     [](Tree& t) {
       return t.Must(Rename(t.root, "3", t.in[2], "3")), Rename(t.root, "1", t.in[3], "1");
     }},
    {"spreading", [](Tree& t) { return Spread(t.in[2]); }},
    {"chmod of a spread directory",
     [](Tree& t) { return t.Must(Spread(t.in[2])), Chmod(t.in[2], kReadOnly); }},
    {"rmdir of a spread directory",
     [](Tree& t) { return t.Must(Spread(t.in[2])), Remove(t.root, "2"); }},
    {"rename over a spread directory",
     [](Tree& t) { return t.Must(Spread(t.in[2])), Rename(t.root, "1", t.root, "2"); }},
};

enum class Then { kRetry, kReader, kJob, kMigration };

// False: the front-end had done everything before that call. A call that is lost on its way is
// the same as a death behind the call before.
bool DieAfter(int calls, Tree& tree, const pb::SegmentRequest& request) {
  const size_t victim = tree.cluster.AddFrontEnd();
  tree.cluster.after = [&](auto&, auto&) {
    if (--calls == 0) tree.cluster.Kill(victim);
  };
  (void)tree.cluster.Await(victim, request);
  tree.cluster.RunForMs(200);
  tree.cluster.after = [](auto&, auto&) {};
  return calls <= 0;
}

void MigrateAll(Cluster& cluster) {
  for (uint32_t shard = 0; shard < Tree::kShards; ++shard) {
    const GroupId to = migration::kGroups[(shard + 1) % 3];
    cluster.Migrate(shard, to);
    REQUIRE(cluster.world().RecordOf(ShardId(cluster.fs(), shard)).groups(0) == to);
  }
}

}  // namespace

TEST_CASE("a front-end dies at every step of every kind of transaction") {
  const Case kind = GENERATE(from_range(std::begin(kCases), std::end(kCases)));
  const Then then = GENERATE(Then::kRetry, Then::kReader, Then::kJob, Then::kMigration);
  Tree undisturbed;
  const Compound compound = kind.prepare(undisturbed);
  const std::string before = undisturbed.Dump(undisturbed.root);
  undisturbed.Must(compound);
  const std::string after = undisturbed.Dump(undisturbed.root);
  REQUIRE(before != after);
  int calls = 1;
  for (;; ++calls) {
    CAPTURE(kind.name, then, calls);
    Tree tree;
    const pb::SegmentRequest request = tree.slot.Next(kind.prepare(tree));
    if (!DieAfter(calls, tree, request)) break;
    if (then == Then::kMigration) MigrateAll(tree.cluster);
    if (then == Then::kJob) tree.Check();
    if (then != Then::kRetry)
      CHECK_THAT(tree.Dump(tree.root), Catch::Equals(before) || Catch::Equals(after));
    CHECK(Last(tree.Send(request)).error() == pb::FS_OK);
    CHECK(tree.Dump(tree.root) == after);
    tree.Check();
  }
  CHECK(calls > 4);  // it had two legs at least, and each has ended
}

}  // namespace openefs::shards
