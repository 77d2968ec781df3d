#include "control/backup/repository/encoding.h"
#include "tests/control/backup/repository/test_repository.h"
#include "tests/harness/fatal_violations.h"

namespace openefs::control::repository_testing {
namespace {

// One point, which uses a tenth of a deleted point's data. A failed backup has left packs too.
struct PrunableRepository : TestRepository {
  PrunableRepository() {
    for (int i = 0; i < 10; ++i) rows[std::to_string(i)] = random.Bytes(50'000);
    root = Apply({}, rows);
    DataByKey changes;
    for (int i = 0; i < 9; ++i)
      changes[std::to_string(i)] = rows[std::to_string(i)] = random.Bytes(200);
    root = Publish("kept", Apply(root, changes)).root();
    Apply(root, {{"abandoned", random.Bytes(50'000)}});
  }

  bool IsIntact(const std::string& id = "kept") const { return Must(ReadPoint(id)) == rows; }

  DataByKey rows;
  pb::TreeEntry root;
};

}  // namespace

TEST_CASE("prune: a crash at any store call loses nothing, and the next prune finishes") {
  const bool after_effect = GENERATE(false, true);
  int call = 1;
  for (bool crashed = true; crashed; ++call) {
    PrunableRepository test;
    test.store->CrashAt(call, after_effect);
    const bool succeeded = test.RunPrune().ok();
    crashed = test.store->Recover();
    CHECK(succeeded == !crashed);
    CHECK(test.IsIntact());
    Must(test.RunPrune());
    CHECK(test.IsIntact());
    CHECK(test.PackBytes() < 55'000);
  }
  CHECK(call > 10);
}

TEST_CASE("prune: a backup that starts at any store call survives the deletion of its base") {
  const bool completes_meanwhile = GENERATE(false, true);
  for (int call = 1;; ++call) {
    PrunableRepository test;
    pb::TreeEntry next;
    test.store->calls = 0;
    test.store->before_call = [&](int now) {
      if (now != call) return;
      test.rows["new"] = test.random.Bytes(500);
      next = test.Apply(test.root, {{"new", test.rows["new"]}});
      test.activity.running = !completes_meanwhile;
      if (completes_meanwhile) test.Publish("next", next);
      test.DeletePoint("kept");
    };
    const absl::Status status = test.RunPrune().status();
    CHECK((status.ok() || absl::IsAborted(status)));
    if (!next.has_chunk()) break;
    if (!completes_meanwhile) test.Publish("next", next);
    CHECK(test.IsIntact("next"));
  }
}

TEST_CASE_METHOD(PrunableRepository, "prune: nothing is deleted while a manifest is unreadable") {
  const std::string manifest = *Objects("points/").begin();
  SECTION("missing manifest") { Must(store->Delete(manifest)); }
  SECTION("damaged manifest") { Must(store->Put(manifest, "damaged")); }
  const uint64_t bytes = PackBytes();
  CHECK(absl::IsDataLoss(RunPrune().status()));
  CHECK(PackBytes() == bytes);
}

TEST_CASE_METHOD(PrunableRepository, "prune: a missing tree keeps all packs of its generation") {
  Publish("other", Apply(root, {{"0", ""}}));
  Must(store->Delete(Pack(repository, kSourceId, root.chunk().pack()).name()));
  const uint64_t bytes = PackBytes();
  Must(RunPrune());
  CHECK(PackBytes() == bytes);
}

TEST_CASE_METHOD(PrunableRepository, "prune: unknown points and foreign objects stay") {
  const std::string foreign = PackPrefix(kSourceId) + "notes";
  Must(store->Put(foreign, "text"));
  activity.points.clear();
  Must(RunPrune());
  CHECK(IsIntact());
  DeletePoint("kept");
  Must(RunPrune());
  CHECK(Objects() == std::set{foreign});
}

TEST_CASE_METHOD(PrunableRepository, "prune: it frees space in a full store") {
  store->full = true;
  CHECK(absl::IsResourceExhausted(RunPrune().status()));
  CHECK(Objects().size() == 3);
  CHECK(IsIntact());
}

TEST_CASE_METHOD(PrunableRepository, "prune: a reader follows a pack that was rewritten") {
  TreeReader tree(repository, kSourceId, root);
  const pb::ChunkRef live = Must(tree.Seek("9"))->chunk();
  pb::ChunkRef dead = live;
  dead.set_ordinal(0);
  PackReader packs(repository, kSourceId);
  Must(packs.Read(dead));
  CHECK(Must(RunPrune()).rewritten_packs == 1);
  CHECK((Must(packs.Read(live)) == rows["9"]));
  CHECK(absl::IsDataLoss(packs.Read(dead).status()));
}

TEST_CASE_METHOD(PrunableRepository, "prune: it records a damaged pack, and goes on") {
  TreeReader tree(repository, kSourceId, root);
  const std::string pack = Must(tree.Seek("9"))->chunk().pack();
  FlipLastBit(PackName(kSourceId, pack));
  const PruneResult result = Must(RunPrune());
  CHECK(result.damaged_packs == 1);
  CHECK(result.deleted_packs == 3);
  CHECK(Must(FindUnhealthyPacks(repository, kSourceId, root)).data == std::set{pack});
  DeletePoint("kept");
  Must(RunPrune());
  CHECK(Objects().empty());
}

TEST_CASE_METHOD(PrunableRepository, "prune: nothing is deleted that a kept point's index lists") {
  ExpectedViolations violations;
  pb::TreeEntry wrong = root;
  SECTION("the tree has lost a pack") {
    wrong = Apply(root, {{"9", ""}});
    *wrong.mutable_pack_index() = root.pack_index();
  }
  SECTION("the tree has lost chunks of a pack that would be rewritten") {
    TreeReader tree(repository, kSourceId, root);
    const std::string key = PackIndexKey(PackKind::kData, Must(tree.Find("9"))->chunk().pack());
    TreeWriter index(repository, kSourceId);
    Must(index.Put(key, ToBigEndian(100'000, 8), ""));
    *wrong.mutable_pack_index() = Must(index.Commit({}));
  }
  Publish("wrong", wrong);
  DeletePoint("kept");
  const uint64_t bytes = PackBytes();
  CHECK(IsViolation(RunPrune().status()));
  CHECK(PackBytes() == bytes);
  CHECK_THAT(violations.Take(), Catch::Contains("than the trees use"));
}

}  // namespace openefs::control::repository_testing
