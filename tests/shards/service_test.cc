// Fairness and metering hold for a Max I/O file system as a whole.
#include "common/metering/storage.h"
#include "control/cluster/groups/jobs.h"
#include "control/file_systems/metering/tree_usage.h"
#include "metadata/rules.h"
#include "tests/shards/tree.h"

namespace openefs::shards {
namespace {

// Another client, which sends its next request as soon as one is answered.
class Flood {
 public:
  Flood(Tree* tree, std::function<Compound(int)> compound)
      : cluster_(tree->cluster), compound_(std::move(compound)) {
    SendNext();
  }
  ~Flood() {
    stopped_ = true;
    cluster_.RunForMs(5'000);
  }

  int answers() const { return answers_; }

 private:
  void SendNext() {
    cluster_.Execute(front_end_, slot_.Next(compound_(answers_)), [this](auto response) {
      CHECK((response.ok() && Last(**response).error() == pb::FS_OK));
      ++answers_;
      if (!stopped_) SendNext();
    });
  }

  Cluster& cluster_;
  const std::function<Compound(int)> compound_;
  const size_t front_end_ = cluster_.AddFrontEnd();
  Slot slot_{cluster_.Mount("flood", 1)};
  int answers_ = 0;
  bool stopped_ = false;
};

// The most requests of the flood that end while one creation in `directory` is under way.
int MostOvertaking(Tree& tree, const pb::FileRef& directory, const Flood& flood) {
  int most = 0;
  for (int i = 0; i < 100; ++i) {
    tree.cluster.RunForMs(100);
    const int before = flood.answers();
    const auto request = tree.slot.Next(Create(directory, "quiet" + std::to_string(i)));
    REQUIRE(Last(tree.cluster.Await(tree.front_end, request).value()).error() == pb::FS_OK);
    most = std::max(most, flood.answers() - before);
  }
  CHECK(flood.answers() > 100);
  return most;
}

pb::MeterResult MeterOf(Tree& tree) {
  pb::Operation read;
  read.mutable_read_meter()->set_fs_id(tree.cluster.fs());
  return tree.cluster.RunIn(0, read).meter();
}

class BlockingClient final : public metadata::MetadataClient {
 public:
  explicit BlockingClient(Tree* tree) : tree_(*tree) {}
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    done(std::make_unique<pb::SegmentResponse>(tree_.Send(*request)));
  }

 private:
  Tree& tree_;
};

TEST_CASE("a client's transactions do not keep another one out of a directory") {
  Tree tree;
  const pb::FileRef file = tree.Must(Create(tree.in[2], "f"));
  for (int i = 0; i < 5'000; ++i) tree.Must(Link(file, tree.in[1], std::to_string(i)));
  const Flood flood(&tree, [&](int i) { return Remove(tree.in[1], std::to_string(i)); });
  CHECK(MostOvertaking(tree, tree.in[1], flood) <= 2);
}

TEST_CASE("nor out of the parts of a spread directory") {
  Tree tree;
  tree.Must(Spread(tree.in[1]));
  const Flood flood(&tree, [&](int) { return Chmod(tree.in[1], kWritable); });
  CHECK(MostOvertaking(tree, tree.in[1], flood) <= 2);
}

TEST_CASE("a client for which nobody else waits never rests") {
  Tree tree;
  int rests = 0, waits = 0;
  tree.cluster.after = [&](auto&, const pb::SegmentResponse& response) {
    rests += Last(response).detour().has_rest();
    waits += Last(response).detour().has_blocker();
  };
  const Flood flood(&tree, [&](int i) { return Mkdir(tree.in[1], std::to_string(i)); });
  tree.cluster.RunForMs(500);
  CHECK(waits > 0);
  CHECK(rests == 0);
}

TEST_CASE("only a request that allows backoff is told to back off") {
  const bool can_rest = GENERATE(false, true);
  Tree tree;
  bool has_rested = false, knows_holder = false;
  tree.cluster.before = [&](auto& request) { request.mutable_travel()->set_can_rest(can_rest); };
  tree.cluster.after = [&](auto&, const pb::SegmentResponse& response) {
    has_rested |= Last(response).detour().has_rest();
    knows_holder |= Last(response).detour().blocker().client() != 0;
  };
  const Flood flood(&tree, [&](int i) { return Mkdir(tree.in[1], std::to_string(i)); });
  (void)MostOvertaking(tree, tree.in[1], flood);
  CHECK(knows_holder == can_rest);
  CHECK(has_rested == can_rest);
}

TEST_CASE("usage goes on being summed while a shard is away") {
  Tree tree;
  const auto job = control::MakeTendShardsJob();
  tree.cluster.RunJob(*job);
  const int64_t before = MeterOf(tree).usage().inodes();
  tree.cluster.away = migration::kGroups[1];
  tree.Must(Create(tree.in[2], "f"));
  tree.cluster.RunForMs(5'000);
  tree.cluster.RunJob(*job);
  CHECK(MeterOf(tree).usage().inodes() == before + 1);
}

TEST_CASE("a shard that cannot be told of an end keeps no other of its group out of the sum") {
  Tree tree;
  const auto job = control::MakeTendShardsJob();
  tree.cluster.RunJob(*job);
  const int64_t before = MeterOf(tree).usage().inodes();
  tree.Must(Create(tree.in[2], "f"));
  tree.cluster.Mount("host", 2);
  tree.cluster.stuck = tree.in[3].fs_id();  // in the group of shard 0
  tree.cluster.RunForMs(5'000);
  tree.cluster.RunJob(*job);
  CHECK(MeterOf(tree).usage().inodes() == before + 1);
}

TEST_CASE("the meter tells what the life cycle has to do in all shards") {
  Tree tree;
  for (int i = 0; i < 1'000; ++i) tree.Must(Create(tree.in[2], std::to_string(i)));
  pb::Operation apply;
  apply.mutable_apply_lifecycle()->set_fs_id(tree.in[2].fs_id());
  apply.mutable_apply_lifecycle()->mutable_policy()->set_version(1);
  apply.mutable_apply_lifecycle()->mutable_policy()->set_ia_after_days(1);
  REQUIRE(tree.cluster.RunIn(2, apply).error() == pb::FS_OK);
  tree.cluster.Tend();
  CHECK(MeterOf(tree).unindexed_inodes() > 400);
}

TEST_CASE("a tree with a spread directory is as large as the meter says") {
  Tree tree;
  tree.Must(Spread(tree.in[1]));
  tree.Must(Create(tree.in[1], "f"));
  tree.cluster.Tend();
  BlockingClient client(&tree);
  const auto walked = control::MeasureTree(client, tree.cluster.fs(), "/", [] { return false; });
  CHECK(metering::TotalBytes(walked.value()) == metering::TotalBytes(MeterOf(tree).usage()));
}

}  // namespace
}  // namespace openefs::shards
