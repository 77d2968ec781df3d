#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/file_systems/transfer/jobs.h"
#include "metadata/client/shards/quota_admin.h"
#include "tests/transfer/volume.h"

namespace openefs::transfer_test {
namespace {

struct Limited {
  explicit Limited(uint32_t shards, uint32_t rules = metadata::kNewestRules)
      : world(metadata::MakeMemoryKv(), rules), volume(&world, shards) {}

  // A directory with one file.
  pb::QuotaId MakeTree(const std::string& path) {
    REQUIRE(volume.Mkdir(path) == pb::FS_OK);
    REQUIRE(volume.MakeFile(path + "/f") == pb::FS_OK);
    return MakeQuotaId(pb::QuotaId::DIRECTORY, volume.Handle(path).inode());
  }

  void RemoveTree(const std::string& path) {
    REQUIRE(volume.Remove(path + "/f") == pb::FS_OK);
    REQUIRE(volume.Remove(path) == pb::FS_OK);
  }

  void Settle(const pb::QuotaId& id) {
    for (int steps = 0; admin.Advance(id).value(); ++steps) REQUIRE(steps < 100);
  }

  void DeleteQuota(const pb::QuotaId& id) {
    RequireOk(admin.Delete(id));
    Settle(id);
  }

  std::string Files(const pb::QuotaId& id) {
    const metadata::QuotaSummary quota = admin.Find(id).value();
    if (!quota.Exists()) return "no quota";
    CHECK(quota.record.state() == pb::QuotaRecord::ACTIVE);
    return absl::StrCat(quota.used.files(), " of ", quota.record.limit().files());
  }

  void CheckRoomForOneFile(const std::string& directory) {
    CHECK(volume.MakeFile(directory + "/fits") == pb::FS_OK);
    CHECK(volume.MakeFile(directory + "/exceeds") == pb::FS_DQUOT);
  }

  World world;
  Volume volume;
  metadata::QuotaAdmin admin{&world, volume.fs};
};

TEST_CASE("a restore keeps a quota that was set, changed or deleted since the snapshot") {
  const uint32_t rules = GENERATE(metadata::kRulesKeptQuotas - 1, metadata::kNewestRules);
  const uint32_t shards = GENERATE(1, 4);
  const auto kind = GENERATE(pb::QuotaId::FILE_SYSTEM, pb::QuotaId::DIRECTORY, pb::QuotaId::USER);
  // The room for further files; 0: there is no quota.
  const auto [then, now] = GENERATE(table<int, int>({{0, 1}, {9, 1}, {1, 9}, {1, 0}}));
  CAPTURE(rules, shards, kind);
  Limited test(shards, rules);
  const pb::QuotaId tree = test.MakeTree("/d");
  test.MakeTree("/d/e");
  const pb::QuotaId id = kind == pb::QuotaId::DIRECTORY ? tree : MakeQuotaId(kind);
  const int used = kind == pb::QuotaId::DIRECTORY ? 4 : 5;
  if (then != 0) test.volume.SetQuota(id, used + then);
  const pb::EfsSnapshot target = test.volume.Snapshot();
  test.RemoveTree("/d/e");
  now != 0 ? test.volume.SetQuota(id, used + now) : test.DeleteQuota(id);

  test.volume.Restore(target);
  const int room = rules >= metadata::kRulesKeptQuotas ? now : then;
  CHECK(test.Files(id) == (room == 0 ? "no quota" : absl::StrCat(used, " of ", used + room)));
  CHECK(test.volume.MakeFile("/d/e/1") == pb::FS_OK);
  CHECK(test.volume.MakeFile("/d/e/2") == (room == 1 ? pb::FS_DQUOT : pb::FS_OK));
  test.world.RequireClean();
}

TEST_CASE("after a restore nested quotas count their own files") {
  Limited test(GENERATE(1, 4));
  const pb::QuotaId outer = test.MakeTree("/a");
  const pb::QuotaId deleted = test.MakeTree("/a/b");
  const pb::QuotaId inner = test.MakeTree("/a/b/c");
  test.volume.SetQuota(deleted, 100);
  const pb::EfsSnapshot target = test.volume.Snapshot();
  test.DeleteQuota(deleted);
  test.volume.SetQuota(outer, 5);
  test.volume.SetQuota(inner, 3);
  test.volume.Restore(target);
  CHECK(test.Files(outer) == "4 of 5");
  CHECK(test.Files(deleted) == "no quota");
  CHECK(test.Files(inner) == "2 of 3");
  test.CheckRoomForOneFile("/a/b/c");
  test.world.RequireClean();
}

TEST_CASE("quotas go and return with their directories, wherever the job of a restore dies") {
  const uint32_t shards = GENERATE(1, 2);
  for (int calls = 0, died = 1; died != 0; calls += 3) {
    CAPTURE(shards, calls);
    Limited test(shards);
    const pb::QuotaId returns = test.MakeTree("/returns");
    test.volume.SetQuota(returns, 3);
    const pb::EfsSnapshot target = test.volume.Snapshot();
    test.RemoveTree("/returns");
    test.Settle(returns);
    const pb::QuotaId goes = test.MakeTree("/goes");
    test.volume.SetQuota(goes, 7);

    test.volume.RequestRestore(target);
    const auto job = control::MakeRestoreSnapshotsJob();
    test.world.calls_left = calls;
    while (test.world.RunRound(*job).value_or(control::RoundEnd::kIdle) != control::RoundEnd::kIdle)
      continue;
    died = std::exchange(test.world.calls_left, INT64_MAX) < 0;
    const pb::SnapshotRestore restore = test.volume.FinishRestore();
    CHECK(absl::StrJoin(restore.restored_quotas().paths(), " ") == "/returns");
    CHECK(absl::StrJoin(restore.deleted_quotas().paths(), " ") == "/goes");
    CHECK(test.Files(returns) == "2 of 3");
    CHECK(test.Files(goes) == "no quota");
    test.CheckRoomForOneFile("/returns");
    if (died != 0) continue;

    test.volume.Restore(test.volume.catalog.Find(restore.safety_name()).value());
    CHECK(test.Files(returns) == "no quota");
    CHECK(test.Files(goes) == "2 of 7");
    test.world.RequireClean();
  }
}

TEST_CASE("a restore counts all quotas that it deletes, and names the first") {
  Limited test(1);
  const pb::EfsSnapshot target = test.volume.Snapshot();
  for (int i = 0; i < 20; ++i) test.volume.SetQuota(test.MakeTree(absl::StrCat("/", i)), 5);
  test.volume.RequestRestore(target);
  const pb::SnapshotRestore restore = test.volume.FinishRestore();
  CHECK(restore.deleted_quotas().count() == 20);
  CHECK(restore.deleted_quotas().paths_size() == 10);
  CHECK(test.volume.Quotas().empty());
}

TEST_CASE("setting, keeping and deleting a directory quota changes no time of a file") {
  const uint32_t rules = GENERATE(metadata::kRulesLabelsKeepCtime - 1, metadata::kNewestRules);
  const uint32_t shards = GENERATE(1, 4);
  CAPTURE(rules, shards);
  Limited test(shards, rules);
  const pb::QuotaId id = test.MakeTree("/d");
  for (int i = 0; i < 8; ++i) test.MakeTree(absl::StrCat("/d/", i));
  if (shards > 1) REQUIRE(test.volume.At("/d/0", "spread_directory {}").error() == pb::FS_OK);
  const pb::EfsSnapshot target = test.volume.Snapshot();
  const Tree before = test.volume.Dump();
  test.world.names.AdvanceMs(1'000);

  test.volume.SetQuota(id, 100);
  if (shards > 1 && rules < metadata::kRulesLabelsKeepCtime) {
    CHECK(test.volume.Dump() != before);  // as replicas of that version apply it
    return;
  }
  RequireSame(test.volume.Dump(), before);
  if (rules < metadata::kRulesKeptQuotas) return;
  test.volume.Restore(target);
  RequireSame(test.volume.Dump(), before);
  test.DeleteQuota(id);
  RequireSame(test.volume.Dump(), before);
}

TEST_CASE("an aborted restore leaves quotas as they were") {
  Limited test(GENERATE(1, 4));
  const pb::QuotaId id = test.MakeTree("/d");
  const uint64_t target = test.volume.Snapshot().number();
  test.volume.SetQuota(id, 3);
  const control::TransferPlan plan{
      .before = test.volume.Fresh(), .base = target, .has_stream = false};
  REQUIRE(test.volume.NewTransfer().Prepare(plan).value());
  test.volume.Abort();
  CHECK(test.Files(id) == "2 of 3");
  test.CheckRoomForOneFile("/d");
}

}  // namespace
}  // namespace openefs::transfer_test
