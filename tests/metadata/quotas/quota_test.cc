#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "metadata/contract/client_id.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/quotas.h"
#include "tests/metadata/ops/minor_two_shell.h"
#include "tests/metadata/quotas/quota_shell.h"

namespace openefs::metadata {
namespace {

std::unique_ptr<KvEngine> CopyOfQuotaStore(Shell& shell, const KvWrites& changes = {}) {
  KvWrites rows;
  const auto snapshot = shell.machine().Snapshot();
  for (auto it = snapshot->Scan("", std::string(9, '\xff')); it->Valid(); it->Next())
    rows.emplace_back(std::string(it->Key()), std::string(it->Value()));
  auto engine = MakeMemoryKv();
  REQUIRE(engine->Write(rows).ok());
  REQUIRE(engine->Write(changes).ok());
  return engine;
}

// "q" with the file "f" of eight blocks, and room for two more.
pb::QuotaId MakeNearlyFullQuota(QuotaShell& fs) {
  std::string bytes;
  REQUIRE(fs.shell.Mkdir("q") == pb::FS_OK);
  REQUIRE(fs.shell.MakeFile("q/f") == pb::FS_OK);
  REQUIRE(fs.shell.WriteBlob("q/f", 0, 8 * kQuotaBlock, &bytes) == pb::FS_OK);
  fs.Limit(fs.Of("q"), 11 * kQuotaBlock, 0);
  return fs.Of("q");
}

TEST_CASE("quotas: a removed file counts while it is open, and not while it is kept") {
  QuotaShell fs;
  const pb::QuotaId quota = MakeNearlyFullQuota(fs);
  Shell& shell = fs.shell;
  shell.check_every_entry = true;
  pb::Stateid open;
  pb::FileRef file;
  REQUIRE(shell.OpenFile("q/f", 1, &open, &file) == pb::FS_OK);
  std::string name;
  pb::SegmentRequest by_holder = shell.AtParent("q/f", &name);
  by_holder.mutable_slot()->set_session_id(shell.SessionId());
  by_holder.mutable_slot()->set_slot(1);
  by_holder.mutable_slot()->set_sequence_id(1);
  by_holder.add_operations()->mutable_remove()->set_name(name);
  REQUIRE(Shell::ErrorOf(shell.Apply(by_holder)) == pb::FS_OK);
  CHECK(fs.Used(quota).bytes() == 9 * kQuotaBlock);
  pb::Operation evict;
  evict.mutable_expire_client()->set_client_id(ClientOfSession(shell.SessionId()));
  REQUIRE(shell.Background(evict).error() == pb::FS_OK);
  CHECK(fs.Used(quota).bytes() == kQuotaBlock);
  CHECK(fs.Used(quota).files() == 1);
  CHECK(Transaction(shell.machine().Snapshot()).Contains(keys::Inode(kTestFs, file.inode())));
}

TEST_CASE("quotas: above a lowered limit only growth is refused") {
  QuotaShell fs;
  fs.Limit(MakeNearlyFullQuota(fs), 3 * kQuotaBlock, 1);
  Shell& shell = fs.shell;
  shell.check_every_entry = true;
  CHECK(shell.WriteInline("q/f", 8 * kQuotaBlock, "x") == pb::FS_DQUOT);
  CHECK(shell.Symlink("f", "q/s") == pb::FS_DQUOT);
  CHECK(shell.WriteInline("q/f", 100, "overwritten") == pb::FS_OK);
  CHECK(shell.Link("q/f", "q/g") == pb::FS_OK);
  CHECK(shell.Link("q/f", "g") == pb::FS_XDEV);
  CHECK(shell.Rename("q/g", "q/h") == pb::FS_OK);
  CHECK(shell.Truncate("q/f", 0) == pb::FS_OK);
  CHECK(shell.WriteInline("q/f", 0, std::string(2 * kQuotaBlock, 'x')) == pb::FS_OK);
  CHECK(shell.Truncate("q/f", kRoomy) == pb::FS_OK);
  CHECK(shell.Remove("q/f") == pb::FS_OK);
}

TEST_CASE("quotas: extended attributes, copies and clones count") {
  QuotaShell fs;
  const pb::QuotaId id = MakeNearlyFullQuota(fs);
  REQUIRE(fs.shell.MakeFile("q/g") == pb::FS_OK);
  const auto large = minor_two::SetXattr("a", std::string(3 * kQuotaBlock, 'x'));
  CHECK(minor_two::On(fs.shell, "q", large).error() == pb::FS_DQUOT);
  for (const auto& share : {minor_two::Copy(0, 0, 0), minor_two::Clone(0, 0, 0)})
    CHECK(minor_two::Share(fs.shell, "q/f", "q/g", share).error() == pb::FS_DQUOT);
  CHECK(fs.shell.MustStat("q/g").size() == 0);
  CHECK(fs.Used(id).bytes() == 10 * kQuotaBlock);
  RequireCleanStore(fs.shell);
}

TEST_CASE("quotas: a refused long clone leaves nothing behind") {
  QuotaShell fs;
  const pb::QuotaId id = MakeNearlyFullQuota(fs);
  std::string bytes;
  REQUIRE(fs.shell.MakeFile("long") == pb::FS_OK);
  for (int i = 0; i < 300; ++i)
    REQUIRE(fs.shell.WriteBlob("long", i * kQuotaBlock, kQuotaBlock, &bytes) == pb::FS_OK);
  REQUIRE(fs.shell.MakeFile("q/g") == pb::FS_OK);
  CHECK(minor_two::Share(fs.shell, "long", "q/g", minor_two::Clone(0, 0, 0)).error() ==
        pb::FS_DQUOT);
  SECTION("no room to write into") {
    (void)fs.shell.Truncate("q/g", 300 * kQuotaBlock);
    CHECK(fs.shell.WriteBlob("q/g", 0, 8 * kQuotaBlock, &bytes) == pb::FS_DQUOT);
  }
  SECTION("no delay for the next clone") {
    CHECK(minor_two::Share(fs.shell, "long", "q/g", minor_two::Clone(0, 0, kQuotaBlock)).error() ==
          pb::FS_OK);
  }
  SECTION("no extents") {
    fs.shell.PurgeAll();
    CHECK(fs.shell.Check().extents == 301);
  }
  CHECK(fs.Used(id).bytes() == 10 * kQuotaBlock);
  RequireCleanStore(fs.shell);
}

// After each of its entries the job dies and the node restarts. Then a client moves an uncounted
// file to where the count has been.
class CrashingCount {
 public:
  static constexpr int kFiles = 1'500;

  CrashingCount() {
    for (const char* path : {"q", "q/early", "q/late"}) REQUIRE(fs->shell.Mkdir(path) == pb::FS_OK);
    for (int i = 0; i < kFiles; ++i)
      REQUIRE(fs->shell.MakeNode(pb::FIFO, absl::StrCat("q/late/", i)) == pb::FS_OK);
  }

  // Returns the number of crashes.
  int Finish(const pb::QuotaId& id) {
    for (int crashes = 0;; ++crashes) {
      REQUIRE(crashes < 20);
      fs->answers = [this](const pb::SegmentRequest& request) {
        sent_.push_back(request);
        return false;
      };
      const absl::StatusOr<bool> stepped = fs->admin.Advance(id);
      fs = std::make_unique<QuotaShell>(CopyOfQuotaStore(fs->shell));
      if (stepped.ok()) return crashes;
      --moved_;
      REQUIRE(fs->shell.Rename(absl::StrCat("q/late/", moved_), absl::StrCat("q/early/", moved_)) ==
              pb::FS_OK);
      RequireCleanStore(fs->shell);
    }
  }

  void RepeatAll() {
    for (const pb::SegmentRequest& request : sent_) (void)fs->shell.Apply(request);
  }

  std::unique_ptr<QuotaShell> fs = std::make_unique<QuotaShell>();

 private:
  std::vector<pb::SegmentRequest> sent_;
  int moved_ = kFiles;
};

TEST_CASE("quotas: counting and deleting survive a crash after every step") {
  CrashingCount count;
  const pb::QuotaId tree = count.fs->Of("q");
  for (const pb::QuotaId& id : {tree, MakeQuotaId(pb::QuotaId::GROUP, 0)}) {
    REQUIRE(count.fs->admin.Put(id, MakeAmount(0, 1)).ok());
    CHECK(count.Finish(id) >= 4);
    count.RepeatAll();
    CHECK(count.fs->Used(id).files() == CrashingCount::kFiles + (id.number() == 0 ? 4 : 3));
    CHECK(count.fs->shell.Mkdir("q/early/more") == pb::FS_DQUOT);
    REQUIRE(count.fs->admin.Delete(id).ok());
    CHECK(count.Finish(id) >= 1);
    count.RepeatAll();
    CHECK_FALSE(count.fs->admin.Find(id).value().Exists());
    CHECK(count.fs->Used(tree).files() == 0);
  }
}

TEST_CASE("quotas: fsck finds a wrong or missing account") {
  QuotaShell fs;
  const std::string key = QuotaKey(kTestFs, KeyTag::kQuotaUsage, MakeNearlyFullQuota(fs));
  pb::QuotaAccount wrong;
  *wrong.mutable_used() = MakeAmount(9 * kQuotaBlock, 3);
  for (const auto& value :
       {std::optional(wrong.SerializeAsString()), std::optional<std::string>()}) {
    KvWrites damage;
    damage.emplace_back(key, value);
    CHECK_THAT(absl::StrJoin(Shell(CopyOfQuotaStore(fs.shell, damage)).Check().problems, "\n"),
               Catch::Contains("covers 36864 bytes in 2 files"));
  }
}

TEST_CASE("quotas: they migrate with their file system, and a purge leaves no row") {
  QuotaShell fs;
  const pb::QuotaId id = MakeNearlyFullQuota(fs);
  fs.Limit({}, kRoomy, 0);
  fs.Limit(MakeQuotaId(pb::QuotaId::USER, 0), kRoomy, 0);
  TakeSnapshot(fs.shell, "before");
  for (int uid = 1; uid < 300; ++uid)
    REQUIRE(fs.admin.Put(MakeQuotaId(pb::QuotaId::USER, uid), MakeAmount(1, 1)).ok());
  MigrateTestFs(fs.shell, MakeMemoryKv(), [&] { (void)fs.shell.Mkdir("q/d"); });
  CHECK(fs.Used(id).files() == 3);
  CHECK(fs.shell.Mkdir("q/e") == pb::FS_OK);
  CHECK(fs.shell.Mkdir("q/full") == pb::FS_DQUOT);
  pb::Operation purge;
  purge.mutable_purge_file_system()->set_fs_id(kTestFs);
  while (fs.shell.Background(purge).purge().more()) RequireCleanStore(fs.shell);
  CHECK_FALSE(
      fs.shell.machine().Snapshot()->Scan(EncodeU64(kTestFs), EncodeU64(kTestFs + 1))->Valid());
}

}  // namespace
}  // namespace openefs::metadata
