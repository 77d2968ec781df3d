// Damage in the store, and files that the cluster cannot read.
#include "control/backup/engine/extract.h"
#include "control/backup/engine/point_rows.h"
#include "control/backup/repository/tree_writer.h"
#include "tests/control/backup/engine/backup_scenario.h"

namespace openefs::control::repository_testing {
namespace {

using PathSet = std::set<std::string>;

PathSet ListedPaths(const pb::LostFiles& files) {
  CHECK(files.count() == static_cast<uint64_t>(files.paths_size()));
  return {files.paths().begin(), files.paths().end()};
}

const PathSet kSparseFile = {"/outer/inner/sparse"};
const PathSet kSparseLinks = {"/outer/far", "/outer/inner/near", "/outer/inner/sparse"};

}  // namespace

TEST_CASE_METHOD(BackupScenario, "backup damage: a bad pack does not spread to the next backup") {
  step_rows = GENERATE(1, 1'000);
  const PackKind kind = GENERATE(PackKind::kData, PackKind::kNodes);
  const PathSet packs = PacksOf(first_root, kind);
  SECTION("missing") {
    for (const std::string& pack : packs) Must(store->Delete(pack));
  }
  SECTION("truncated") {
    for (const std::string& pack : packs) std::filesystem::resize_file(directory / pack, 100);
  }
  SECTION("found by verify") {
    for (const std::string& pack : packs) FlipLastBit(pack);
    CHECK_THAT(Verify("first").damage(), Catch::Contains("authentication failed"));
  }
  pb::BackupCheckpoint checkpoint;
  Must(BackUp("second", second, checkpoint));
  CHECK(checkpoint.incremental() == (kind == PackKind::kData));
  CHECK(Verify("second").damage() == "");
  CHECK(Verify("first", {.point = {}, .share = 0, .shares = 1'000'000}).damage() != "");
  DeletePoint("first");
  CHECK(Must(RunPrune()).damaged_packs == 0);
  CHECK(Must(Restore("second")) == second_tree);
}

TEST_CASE_METHOD(BackupScenario, "backup damage: a pack that is lost before the manifest returns") {
  pb::BackupCheckpoint checkpoint;
  while (!checkpoint.done())
    checkpoint = Must(RunBackupStep(ContextFor(source), second, checkpoint));
  const PackKind kind = GENERATE(PackKind::kData, PackKind::kNodes);
  Must(store->Delete(*PacksOf(checkpoint.root(), kind).begin()));
  Must(BackUp("second", second, checkpoint));
  CHECK(Must(Restore("second")) == second_tree);
}

TEST_CASE_METHOD(BackupScenario,
                 "backup damage: a store that keeps losing packs fails the backup") {
  absl::StatusOr<pb::BackupCheckpoint> checkpoint = pb::BackupCheckpoint();
  for (int step = 0; step < 100 && checkpoint.ok(); ++step) {
    for (const std::string& name : Objects()) Must(store->Delete(name));
    checkpoint = RunBackupStep(ContextFor(source), second, *checkpoint);
  }
  CHECK(absl::IsDataLoss(checkpoint.status()));
}

TEST_CASE_METHOD(BackupScenario, "backup damage: a restore lists the bad file and saves the rest") {
  repeat_steps = true;
  step_rows = GENERATE(1, 1'000);
  TreeReader tree(repository, kSourceId, first_root);
  const pb::FileRef sparse = Must(files.Lookup(Must(files.Lookup(root, "outer")), "far"));
  const std::string last_extent =
      RowPrefix(metadata::ChangeTag::kExtent, sparse.inode()) + ToBigEndian(430'000, 8);
  FlipLastBit(PackName(kSourceId, Must(tree.Seek(last_extent))->chunk().pack()));
  const std::string intact = first_tree.substr(first_tree.find("/removed"));
  SECTION("whole") {
    CHECK_THAT(Must(Restore("first")), Catch::Contains(intact) && Catch::Contains("unreadable"));
    CHECK(ListedPaths(restored.lost_files()) == kSparseFile);
  }
  SECTION("by path") {
    CHECK_THAT(Must(Restore("first", "restored")),
               Catch::Contains(intact) && !Catch::Contains("sparse") && !Catch::Contains("far"));
    CHECK(ListedPaths(restored.lost_files()) == kSparseLinks);
  }
  CHECK(restored.damage() != "");
  pb::BackupCheckpoint checkpoint;
  Must(BackUp("second", second, checkpoint));
  CHECK(Must(Restore("second")) == second_tree);
  CHECK(ListedPaths(Verify("first").damaged_files()) == kSparseFile);
}

TEST_CASE_METHOD(BackupScenario, "backup damage: an unreadable file is listed, and tried again") {
  home.key = std::make_shared<std::vector<std::string>>(1, "reads no blob");
  if (GENERATE(false, true)) {
    for (const std::string& pack : PacksOf(first_root, PackKind::kData)) Must(store->Delete(pack));
  }
  pb::BackupCheckpoint partial, still_partial, complete;
  Must(BackUp("second", second, partial));
  const BackupTask third = TaskFor(TakeSnapshot("third"), "second", second.snapshot);
  Must(BackUp("third", third, still_partial));
  CHECK(ListedPaths(partial.lost_files()) == kSparseFile);
  CHECK(ListedPaths(published->lost_files()) == kSparseFile);
  home = {};

  PathSet reported;
  VerifyTask verify;
  verify.on_file = [&](const std::string& path, bool damaged) {
    reported.insert(damaged ? "" : path);
  };
  CHECK(Verify("third", verify).damage() == "");
  CHECK(reported == kSparseFile);
  Must(Restore("third"));
  CHECK(ListedPaths(restored.lost_files()) == kSparseFile);
  Must(Restore("third", "restored"));
  CHECK(ListedPaths(restored.lost_files()) == kSparseLinks);
  const TempDir scratch;
  const ExtractOptions extract{scratch / "out", {"/added", "/outer/far"}};
  CHECK(absl::IsDataLoss(ExtractPoint(repository, *published, extract).status()));
  CHECK(std::filesystem::exists(scratch / "out/added"));
  CHECK(std::filesystem::is_empty(scratch / "out/outer"));

  Must(BackUp("fourth", TaskFor(TakeSnapshot("fourth"), "third", third.snapshot), complete));
  CHECK(complete.incremental());
  CHECK(complete.lost_files().count() == 0);
  CHECK(Must(Restore("fourth")) == second_tree);
}

TEST_CASE_METHOD(BackupScenario, "backup damage: verify refuses exactly what a restore refuses") {
  step_rows = 20;
  TreeReader tree(repository, kSourceId, first_root);
  int points = 0, refused = 0;
  for (const auto* row = Must(tree.Seek("")); row != nullptr;
       row = Must(tree.Seek(SuccessorKey(row->key())))) {
    for (const int change : {0, 1, 2}) {
      std::string key = row->key(), value = row->value();
      if (change == 1) ++key.back();
      if (change == 2 && !value.empty()) value[random.Next64() % value.size()] ^= 1;
      TreeWriter writer(repository, kSourceId);
      Must(change == 0 ? writer.Delete(key) : writer.Put(key, value, Must(tree.ReadData(*row))));
      const std::string id = absl::StrCat("changed-", ++points);
      Publish(id, Must(writer.Commit(first_root)));
      const std::string damage = Verify(id).damage();
      const absl::Status restore = Restore(id).status();
      CAPTURE(id, damage, restore);
      CHECK(damage.empty() == restore.ok());
      CHECK((change != 0 || !restore.ok()));
      refused += restore.ok() ? 0 : 1;
    }
  }
  CHECK(refused > 50);
  CHECK(points - refused > 5);
}

TEST_CASE_METHOD(BackupScenario, "backup damage: the shares of a verification read all data once") {
  step_rows = 1;
  pb::BackupCheckpoint checkpoint;
  Must(BackUp("second", second, checkpoint));
  uint64_t all = 0, added = 0;
  for (uint32_t share = 0; share < 3; ++share) {
    VerifyTask task{.point = {}, .share = share, .shares = 3};
    all += Verify("second", task).read_bytes();
    task.verified_point = "first";
    added += Verify("second", task).read_bytes();
  }
  CHECK(all == 90'300);
  CHECK(added == 30'300);
}

TEST_CASE_METHOD(BackupScenario, "backup damage: later backups are pruned beside a damaged tree") {
  pb::BackupCheckpoint checkpoint;
  Must(BackUp("second", second, checkpoint));
  if (const bool has_generation = GENERATE(true, false); !has_generation) {
    TreeReader rows(repository, kSourceId, checkpoint.root());
    TreeWriter copy(repository, kSourceId);  // as release 7d5d84a7 wrote its trees
    for (const auto* row = Must(rows.Seek("")); row != nullptr;
         row = Must(rows.Seek(SuccessorKey(row->key())))) {
      Must(copy.Put(row->key(), row->value(), Must(rows.ReadData(*row))));
    }
    *checkpoint.mutable_root() = Must(copy.Commit({}));
    DeletePoint("second");
    Must(BackUp("second", second, checkpoint));
  }
  DeletePoint("first");
  Must(RunPrune());
  const std::string pack = PackName(kSourceId, checkpoint.root().chunk().pack());
  const std::string bytes = Must(store->Get(pack, 0, kMaxObjectBytes));
  Must(store->Put(pack, "damaged"));
  const PathSet before = Objects();
  checkpoint.Clear();
  Must(BackUp("later", TaskFor(second.snapshot), checkpoint));
  DeletePoint("later");
  Must(RunPrune());
  CHECK(Objects() == before);

  Must(store->Put(pack, bytes));
  CHECK(Must(Restore("second")) == second_tree);
}

}  // namespace openefs::control::repository_testing
