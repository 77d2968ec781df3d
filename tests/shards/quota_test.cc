// Quotas over shards: lending and labelling while calls are lost, late and doubled, front-ends die
// and shards migrate.
#include <catch2/catch.hpp>
#include <map>
#include <set>

#include "metadata/client/shards/quota_admin.h"
#include "metadata/contract/shard_choice.h"
#include "proto/records.pb.h"
#include "tests/common/environment.h"
#include "tests/common/seeds.h"
#include "tests/shards/tree.h"

namespace openefs::shards {
namespace {

constexpr int64_t kQuotaBlock = 4'096;

Compound WriteBlocks(const pb::FileRef& file, int64_t first, int64_t count) {
  Compound compound = GetAttr(file);
  pb::WriteCommit& write = *compound.back().mutable_write_commit();
  write.mutable_stateid()->set_other(std::string(12, '\0'));
  write.set_offset(first * kQuotaBlock);
  write.set_inline_data(std::string(count * kQuotaBlock, 'x'));
  write.set_length(write.inline_data().size());
  return compound;
}

// The directory "q" with a directory in each of four shards, and a control node.
class QuotaTree final : public metadata::MetadataClient {
 public:
  explicit QuotaTree(uint64_t seed) : cluster(seed, 4) {
    for (int i = 0; i < 4; ++i) directories.push_back(Must(Mkdir(top, std::to_string(i))));
  }

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    before_call(*request);
    if (!metadata::IsShardVisit(*request))
      return cluster.ControlWire().Execute(std::move(request), std::move(done));
    const auto response = cluster.Await(control_, *request);
    if (!response.ok()) return done(response.status());
    done(std::make_unique<pb::SegmentResponse>(*response));
  }

  pb::SegmentResponse Run(Compound compound) {
    return cluster.Await(control_, slot_.Next(std::move(compound))).value();
  }
  pb::FsError Error(Compound compound) { return Last(Run(std::move(compound))).error(); }
  pb::FileRef Must(Compound compound) {
    const pb::SegmentResponse response = Run(std::move(compound));
    REQUIRE(Last(response).error() == pb::FS_OK);
    return response.registers().current();
  }

  // Each is a new process, which knows nothing of the last.
  metadata::QuotaAdmin Admin() { return {this, cluster.fs()}; }
  void Settle(const pb::QuotaId& id) {
    for (int step = 0; Admin().Advance(id).value(); ++step) REQUIRE(step < 200);
  }
  void Limit(const pb::QuotaId& id, int64_t bytes, int64_t files) {
    REQUIRE(Admin().Put(id, MakeAmount(bytes, files)) == absl::OkStatus());
    Settle(id);
  }

  // From the inodes alone.
  pb::QuotaAmount Sum(std::optional<InodeId> tree = std::nullopt) {
    pb::QuotaAmount sum;
    for (const auto& [key, value] : cluster.RowsOf(metadata::KeyTag::kInode)) {
      const auto inode = metadata::ParseStored<pb::InodeRecord>(key, value);
      if (inode.tree() == tree.value_or(inode.tree()))
        sum = Plus(sum, MakeAmount(static_cast<int64_t>(inode.space_used()), 1));
    }
    return sum;
  }

  Cluster cluster;
  std::function<void(const pb::SegmentRequest&)> before_call = [](auto&) {};  // of the control node

 private:
  const size_t control_ = cluster.AddFrontEnd();
  Slot slot_{cluster.Mount("host", 1)};

 public:
  const pb::FileRef top = Must(Mkdir(cluster.root(), "q"));
  const pb::QuotaId of_top = MakeQuotaId(pb::QuotaId::DIRECTORY, top.inode());
  std::vector<pb::FileRef> directories;
};

// Clients that work below "q", and repeat each request until it is answered.
class QuotaLoad {
 public:
  explicit QuotaLoad(QuotaTree* tree) : tree_(*tree), cluster_(tree->cluster) {}

  Compound AnyCompound() {
    const pb::FileRef directory = AnyOf(tree_.directories);
    const std::string name = std::to_string(Below(4));
    const uint64_t choice = Below(10);
    if (choice < 3 || files_.empty()) return Create(directory, name);
    if (choice < 4) return Mkdir(directory, name);
    if (choice < 5) return Remove(directory, name);
    if (choice < 8)
      return Rename(directory, name, AnyOf(tree_.directories), std::to_string(Below(4)));
    return WriteBlocks(AnyOf(files_), static_cast<int64_t>(Below(4)), 2);
  }

  // `meanwhile` runs between faults.
  void Run(int requests, const std::function<void()>& meanwhile) {
    requests_left_ = requests;
    for (working_ = 0; working_ < 6; ++working_) {
      slots_.push_back({cluster_.Mount("client" + std::to_string(slots_.size()), 1)});
      Next(&slots_.back());
    }
    cluster_.loss = 0.01 * static_cast<double>(Below(4));
    for (int i = 0; i < 20 && working_ > 0; ++i) {
      cluster_.RunForMs(static_cast<int64_t>(Below(10)));
      if (Below(4) == 0)
        cluster_.Kill(std::exchange(front_ends_[Below(2)], cluster_.AddFrontEnd()));
      meanwhile();
    }
    cluster_.loss = 0;
    cluster_.Migrate(static_cast<uint32_t>(Below(4)), migration::kGroups[Below(3)]);
    cluster_.RunForMs(55'000);
    REQUIRE(working_ == 0);
    cluster_.Tend();
    CheckAtRest(cluster_);
  }

  std::map<pb::FsError, int> outcomes;

 private:
  uint64_t Below(uint64_t limit) { return cluster_.world().Below(limit); }
  pb::FileRef AnyOf(const std::vector<pb::FileRef>& all) { return all[Below(all.size())]; }

  void Next(Slot* slot) {
    if (requests_left_-- <= 0) return (void)--working_;
    Send(slot, slot->Next(AnyCompound()));
  }

  void Send(Slot* slot, const pb::SegmentRequest& request) {
    const std::weak_ptr<bool> alive = alive_;
    cluster_.Execute(front_ends_[Below(2)], request, [=, this](auto response) {
      if (alive.expired()) return;
      if (!response.ok()) return Send(slot, request);
      const pb::FsError error = Last(**response).error();
      const pb::FileRef& made = (*response)->registers().current();
      ++outcomes[error];
      if (error == pb::FS_OK && request.operations(1).has_open()) files_.push_back(made);
      if (error == pb::FS_OK && request.operations(1).has_create())
        tree_.directories.push_back(made);
      Next(slot);
    });
  }

  QuotaTree& tree_;
  Cluster& cluster_;
  std::array<size_t, 2> front_ends_ = {cluster_.AddFrontEnd(), cluster_.AddFrontEnd()};
  std::deque<Slot> slots_;
  std::vector<pb::FileRef> files_;
  int requests_left_ = 0;
  int working_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // a failed test ends early
};

uint64_t QuotaSeeds() { return NumberFromEnvironment("OPENEFS_SEEDS", 1'000) / 25; }

// Returns by how many bytes and files the usage was above the limit at its worst moment.
pb::QuotaAmount SimulateLending(uint64_t seed, bool forgets_recalls, int* refusals) {
  QuotaTree tree(seed);
  const std::array ids = {pb::QuotaId(), MakeQuotaId(pb::QuotaId::USER, kUser)};
  const pb::QuotaAmount limit = MakeAmount(static_cast<int64_t>(24 + seed % 32) * kQuotaBlock, 24);
  tree.Limit(ids[0], limit.bytes(), 0);
  tree.Limit(ids[1], 0, limit.files());
  pb::QuotaAmount excess;
  tree.cluster.after = [&](const pb::SegmentRequest& request, pb::SegmentResponse& response) {
    if (metadata::IsShardVisit(request) && Last(response).error() == pb::FS_OK)
      excess = MaxAmount(excess, Minus(tree.Sum(), limit));
    if (!forgets_recalls || !request.operations(0).has_read_quotas()) return;
    for (auto& quota : *response.mutable_results(0)->mutable_quotas()->mutable_quotas())
      *quota.mutable_account()->mutable_returned() =
          Minus(quota.account().granted(), quota.account().used());
  };
  QuotaLoad load(&tree);
  int round = 0;
  load.Run(100, [&] {  // a new version, which only the borrowers pass on
    if (++round % 8 == 0)
      tree.Admin().Put(ids[0], MakeAmount(limit.bytes(), 1'000 + round)).IgnoreError();
  });
  *refusals += load.outcomes[pb::FS_DQUOT];
  // No grant is lost: one shard can use all that is left.
  for (int i = 0; tree.Error(Create(tree.top, "last" + std::to_string(i))) == pb::FS_OK;)
    REQUIRE(++i < 100);
  const pb::QuotaAmount left = Minus(limit, tree.Sum());
  REQUIRE(std::min(left.bytes(), left.files()) <= 0);
  for (int i = 0; i < 4; ++i) (void)tree.Error(Create(tree.directories[i], "beyond"));
  return excess;
}

TEST_CASE("shards: a home in any shard has its limit and its border without a job") {
  QuotaTree tree(1);
  const pb::FileRef& root = tree.cluster.root();
  const pb::FileRef library = tree.Must(Create(root, "library"));
  pb::PutDefaultQuotas defaults;
  pb::DefaultQuota& rule = *defaults.add_defaults();
  rule.set_parent(tree.top.inode());
  rule.set_generation(tree.top.generation());
  *rule.mutable_limit() = MakeAmount(0, 3);
  REQUIRE(tree.Admin().PutDefaults(defaults) == absl::OkStatus());
  std::set<FileSystemId> shards;
  for (const char* name : {"ann", "bob", "cy", "dee"}) {
    const pb::FileRef home = tree.Must(Mkdir(tree.top, name));
    shards.insert(home.fs_id());
    CHECK(tree.Error(Link(library, home, "library")) == pb::FS_XDEV);
    CHECK(tree.Error(Rename(root, "library", home, "library")) == pb::FS_XDEV);
    const pb::FileRef inner = tree.Must(Mkdir(home, "second"));
    const pb::FileRef third = tree.Must(Create(inner, "third"));
    CHECK(tree.Error(Create(home, "fourth")) == pb::FS_DQUOT);
    CHECK(tree.Error(Link(library, inner, "library")) == pb::FS_XDEV);
    CHECK(tree.Error(Link(third, root, "escaped")) == pb::FS_XDEV);
    const auto quota = tree.Admin().Find(MakeQuotaId(pb::QuotaId::DIRECTORY, home.inode()));
    CHECK((quota->IsSettled() && quota->used.files() == 3));
  }
  CHECK(shards.size() == 4);

  // Empty homes that leave their default keep nothing of it.
  const auto check_plain = [&](const pb::FileRef& linked, const pb::FileRef& filled) {
    CHECK(tree.Error(Link(library, linked, "library")) == pb::FS_OK);
    for (const char* name : {"1", "2", "3", "4"}) tree.Must(Create(filled, name));
    CHECK(!tree.Admin().Find(MakeQuotaId(pb::QuotaId::DIRECTORY, filled.inode()))->Exists());
  };
  std::map<std::string, pb::FileRef> homes;
  for (const char* name : {"a", "b", "c", "d"}) homes[name] = tree.Must(Mkdir(tree.top, name));
  for (const char* name : {"a", "b"})
    REQUIRE(tree.Error(Rename(tree.top, name, root, name)) == pb::FS_OK);
  check_plain(homes["a"], homes["b"]);
  REQUIRE(tree.Admin().PutDefaults({}) == absl::OkStatus());
  check_plain(homes["c"], homes["d"]);
  tree.cluster.Tend();
  CheckAtRest(tree.cluster);
}

TEST_CASE("quotas: shards never use more than the limit together, and can use all of it",
          "[seeds]") {
  int refusals = 0;
  for (uint64_t seed = FirstSeed(1); seed < FirstSeed(1) + QuotaSeeds(); ++seed) {
    CAPTURE(seed);
    REQUIRE(SimulateLending(seed, /*forgets_recalls=*/false, &refusals).DebugString() == "");
  }
  CHECK(refusals > 0);
}

TEST_CASE("quotas: the simulation finds a recall that does not reach its shard", "[seeds]") {
  int refusals = 0;
  for (uint64_t seed = 1; !AnyPositive(SimulateLending(seed, /*forgets_recalls=*/true, &refusals));
       ++seed)
    REQUIRE(seed < 200);
}

TEST_CASE("quotas: a tree over shards is labelled and unlabelled while its files move", "[seeds]") {
  for (uint64_t seed = FirstSeed(1); seed < FirstSeed(1) + QuotaSeeds(); ++seed) {
    CAPTURE(seed);
    QuotaTree tree(seed);
    tree.Must(Spread(seed % 2 == 0 ? tree.top : tree.directories[0]));
    tree.directories.push_back(tree.top);
    QuotaLoad load(&tree);
    load.Run(60, [] {});
    for (const bool has_quota : {true, false}) {
      REQUIRE((has_quota ? tree.Admin().Put(tree.of_top, MakeAmount(0, 1'000))
                         : tree.Admin().Delete(tree.of_top))
                  .ok());
      load.Run(100, [&] { tree.Admin().Advance(tree.of_top).IgnoreError(); });
      tree.Settle(tree.of_top);
      REQUIRE(tree.Sum(tree.top.inode()).files() == (has_quota ? tree.Sum().files() - 1 : 0));
    }
    REQUIRE(load.outcomes[pb::FS_XDEV] + load.outcomes[pb::FS_DQUOT] == 0);
  }
}

TEST_CASE("quotas: a directory that is renamed just before its transaction still gets its label") {
  QuotaTree tree(1);
  REQUIRE(tree.Admin().Put(tree.of_top, MakeAmount(0, 1'000)).ok());
  bool has_renamed = false;
  tree.before_call = [&](const pb::SegmentRequest& request) {
    const std::string& name = request.operations(0).label_inode().name();
    if (!name.empty() && !std::exchange(has_renamed, true))
      tree.Must(Rename(tree.top, name, tree.top, "renamed"));
  };
  tree.Settle(tree.of_top);
  CHECK(has_renamed);
  CHECK(tree.Sum(tree.top.inode()).files() == 5);
}

TEST_CASE("quotas: space that one shard frees serves another, but not above a lowered limit") {
  QuotaTree tree(1);
  const auto& in = tree.directories;
  tree.Limit(tree.of_top, 0, 1'000);
  for (const char* name : {"a", "b", "c"}) tree.Must(Create(in[0], name));
  tree.Limit(tree.of_top, 0, 7);
  tree.Must(Remove(in[0], "a"));
  CHECK(tree.Error(Create(in[0], "a")) == pb::FS_DQUOT);
  tree.Must(Remove(in[0], "b"));
  tree.Must(Create(in[1], "b"));
  CHECK(tree.Error(Mkdir(tree.top, "d")) == pb::FS_DQUOT);
  CHECK(tree.Error(Rename(in[1], "b", tree.cluster.root(), "b")) == pb::FS_XDEV);

  Compound statfs = GetAttr(in[2]);
  statfs.back().mutable_get_attr()->set_want_quotas(true);
  CHECK(Last(tree.Run(statfs)).attributes().quotas(0).account().used().files() == 7);
  tree.cluster.RunForMs(1'000);
  tree.cluster.Delete();
  for (const GroupId group : migration::kGroups) {
    for (uint32_t shard = 0; shard < 4; ++shard)
      CHECK(tree.cluster.world()
                .store(group)
                .Under(metadata::EncodeU64(ShardId(tree.cluster.fs(), shard)))
                .empty());
  }
}

TEST_CASE("quotas: after a chown has overdrawn one shard the job voids the grants of the others") {
  QuotaTree tree(1);
  const pb::QuotaId user = MakeQuotaId(pb::QuotaId::USER, kUser);
  const pb::FileRef file = tree.Must(Create(tree.directories[0], "f"));
  for (int block = 0; block < 40; block += 4) tree.Must(WriteBlocks(file, block, 4));
  const auto give_to = [&](uint32_t uid) {
    pb::Operation chown;
    chown.mutable_set_attr()->mutable_change()->set_uid(uid);
    REQUIRE(tree.cluster.Await(tree.cluster.AddFrontEnd(), metadata::SegmentAt(file, chown))
                .value()
                .results(0)
                .error() == pb::FS_OK);
  };
  give_to(0);
  tree.Limit(user, 40 * kQuotaBlock, 0);
  tree.Must(Create(tree.directories[1], "a"));
  give_to(kUser);
  tree.Settle(user);
  CHECK(tree.Error(Create(tree.directories[1], "b")) == pb::FS_DQUOT);
}

}  // namespace
}  // namespace openefs::shards
