// Snapshots come and go during random operations, and each has to read as the model did then.
#include <catch2/catch.hpp>

#include "tests/metadata/ops/walk.h"
#include "tests/metadata/snapshots/support.h"
#include "tests/metadata/store/aged_engine.h"

namespace openefs::metadata {
namespace {

// A new kind of operation goes into Walk::Step, and a new check of snapshots into Compare.
class SnapshotWalk {
 public:
  SnapshotWalk(std::unique_ptr<KvEngine> engine, uint32_t seed)
      : shell_(std::move(engine)), walk_(shell_, seed), random_(seed) {}

  void Run(int rounds, std::unique_ptr<KvEngine> second_store) {
    for (const char* path : {"a", "b"}) walk_.WriteInPieces(path);
    Rounds(rounds);
    MigrateTestFs(shell_, std::move(second_store), [this] { Work(/*packs=*/true); });
    Compare();
    Rounds(1);
    while (!snapshots_.empty()) DropOne();
    PurgeSnapshots(shell_);
    Compare();
    CHECK(CountTestFsRows(shell_, KeyTag::kVersion) == 0);
    CHECK(UsageOfTestFs(shell_).snapshot_bytes() == 0);
  }

 private:
  struct Taken {
    std::string name;
    uint64_t number = 0;
    std::shared_ptr<ModelNode> tree;
  };

  void Rounds(int rounds) {
    for (int round = 0; round < rounds; ++round) {
      walk_.WriteInPieces(absl::StrCat("pieces", names_));
      Work(/*packs=*/false);  // the pieces are left to the merge
      Compare();
      shell_.wall_time_ns += 2 * static_cast<int64_t>(kQuietMs) * 1'000'000;
      REQUIRE(shell_.MergeAll() > 0);
      shell_.PurgeAll();
      Work(/*packs=*/true);
      REQUIRE(MoveAllToInfrequentAccess(shell_) > 0);
      REQUIRE(RotateDataKey(shell_) > 0);
      Compare();
    }
  }

  // Dropped snapshots linger, so that operations meet them too.
  void Work(bool packs) {
    for (int i = 0; i < 4; ++i) {
      if (snapshots_.size() > 1 + random_() % 4) {
        DropOne();
      } else {
        const std::string name = absl::StrCat("s", ++names_);
        snapshots_.push_back({name, TakeSnapshot(shell_, name), walk_.CopyOfModel()});
      }
      for (int step = 0; step < 20; ++step) walk_.Step();
      if (random_() % 3 == 0) PurgeSnapshots(shell_);
      if (packs && i == 2) shell_.PackAll();
    }
    ++names_;
  }

  void DropOne() {
    std::swap(snapshots_[random_() % snapshots_.size()], snapshots_.back());
    DropSnapshot(shell_, snapshots_.back().number);
    snapshots_.pop_back();
  }

  void Compare() {
    walk_.Compare();
    REQUIRE(shell_.List(".snapshot", 2).entries.size() == snapshots_.size());
    for (const Taken& taken : snapshots_) walk_.CompareTree(".snapshot/" + taken.name, *taken.tree);
  }

  Shell shell_;
  Walk walk_;
  std::mt19937 random_;
  std::vector<Taken> snapshots_;
  int names_ = 0;
};

TEST_CASE("snapshots: each reads as it was across merges, packs, moves, keys and migration") {
  const uint32_t seed = GENERATE(range(1u, 9u));
  INFO("seed " << seed);
  SnapshotWalk(MakeMemoryKv(), seed).Run(3, MakeMemoryKv());
}

TEST_CASE("snapshots: each reads as it was on an aged store") {
  AgedEngine aged;
  SnapshotWalk(aged.Open(1), 1).Run(2, aged.Open(2));
  aged.RequireCoverage();
}

}  // namespace
}  // namespace openefs::metadata
