#include "absl/strings/str_cat.h"
#include "tests/metadata/quotas/quota_shell.h"

namespace openefs::metadata {
namespace {

// Each new directory in `parent`, or its owner, may have three files. No job runs.
void PutDefaultOfThreeFiles(QuotaShell& fs, const std::string& parent, bool by_owner = false) {
  const pb::FileRef directory = fs.shell.MustStat(parent).file();
  pb::PutDefaultQuotas defaults;
  pb::DefaultQuota& rule = *defaults.add_defaults();
  rule.set_parent(directory.inode());
  rule.set_generation(directory.generation());
  *rule.mutable_limit() = MakeAmount(0, 3);
  rule.set_source("each-in:test");
  rule.set_by_owner(by_owner);
  REQUIRE(fs.admin.PutDefaults(defaults) == absl::OkStatus());
}

TEST_CASE("quotas: a home has its limit and its border from the entry that creates it") {
  QuotaShell fs;
  Shell& shell = fs.shell;
  shell.check_every_entry = true;
  REQUIRE(shell.Mkdir("users") == pb::FS_OK);
  REQUIRE(shell.MakeFile("library") == pb::FS_OK);
  PutDefaultOfThreeFiles(fs, "users");
  REQUIRE(shell.Mkdir("users/ann") == pb::FS_OK);
  CHECK(shell.Link("library", "users/ann/library") == pb::FS_XDEV);
  CHECK(shell.Rename("library", "users/ann/library") == pb::FS_XDEV);
  CHECK(shell.Link("library", "library.1") == pb::FS_OK);
  CHECK(shell.Mkdir("users/ann/inner") == pb::FS_OK);
  CHECK(shell.MakeFile("users/ann/inner/third") == pb::FS_OK);
  CHECK(shell.MakeFile("users/ann/fourth") == pb::FS_DQUOT);
  const QuotaPage all = fs.admin.ListAll().value();
  REQUIRE(all.quotas.size() == 1);
  CHECK(all.quotas[0].IsSettled());
  CHECK(all.quotas[0].record.source() == "each-in:test");

  REQUIRE(fs.admin.PutDefaults({}).ok());
  REQUIRE(shell.Mkdir("users/bob") == pb::FS_OK);
  CHECK(shell.Link("library", "users/bob/library") == pb::FS_OK);
}

TEST_CASE("quotas: only root's directory of a restore is no home") {
  QuotaShell fs;
  REQUIRE(fs.shell.Chmod("", 0777) == pb::FS_OK);
  PutDefaultOfThreeFiles(fs, "");
  REQUIRE(fs.shell.Mkdir("aws-backup-restore_1") == pb::FS_OK);
  CHECK(fs.admin.ListAll()->quotas.empty());
  fs.shell.Become(7, 7);
  REQUIRE(fs.shell.Mkdir("aws-backup-restore_2") == pb::FS_OK);
  CHECK(fs.admin.ListAll()->quotas.size() == 1);
}

TEST_CASE("quotas: the owner of a home has a limit as soon as it is handed over") {
  QuotaShell fs;
  Shell& shell = fs.shell;
  REQUIRE(shell.Mkdir("users") == pb::FS_OK);
  fs.Limit(MakeQuotaId(pb::QuotaId::USER, 8), 0, 100);
  PutDefaultOfThreeFiles(fs, "users", /*by_owner=*/true);
  for (const int uid : {7, 8}) {
    const std::string home = absl::StrCat("users/", uid);
    shell.Become(0, 0);
    REQUIRE(shell.Mkdir(home) == pb::FS_OK);
    REQUIRE(shell.Chown(home, uid, uid) == pb::FS_OK);
    shell.Become(uid, uid);
    for (const char* name : {"/second", "/third"}) CHECK(shell.Mkdir(home + name) == pb::FS_OK);
    CHECK(shell.Mkdir(home + "/fourth") == (uid == 7 ? pb::FS_DQUOT : pb::FS_OK));
  }
  CHECK(fs.admin.ListAll()->quotas.size() == 2);
  RequireCleanStore(shell);
}

TEST_CASE("quotas: what a large truncation leaves to the purge does not count") {
  constexpr int64_t kBlocks = 1'200;
  QuotaShell fs;
  Shell& shell = fs.shell;
  std::string bytes;
  REQUIRE(shell.MakeFile("image") == pb::FS_OK);
  for (int64_t i = 0; i < kBlocks; ++i)
    REQUIRE(shell.WriteBlob("image", 2 * i * kQuotaBlock, kQuotaBlock, &bytes) == pb::FS_OK);
  fs.Limit({}, 100 * kQuotaBlock, 0);
  const int64_t kept = GENERATE(0, 40);
  REQUIRE(shell.Truncate("image", 2 * kept * kQuotaBlock) == pb::FS_OK);
  CHECK(shell.Truncate("image", kRoomy) == pb::FS_OK);
  CHECK(shell.WriteBlob("image", 200 * kQuotaBlock, 8 * kQuotaBlock, &bytes) == pb::FS_OK);
  CHECK(fs.Used({}).bytes() == (1 + kept + 8) * kQuotaBlock);
  CHECK(shell.WriteBlob("image", 300 * kQuotaBlock, 100 * kQuotaBlock, &bytes) == pb::FS_DQUOT);
  shell.PurgeAll();
  CHECK(fs.Used({}).bytes() == (1 + kept + 8) * kQuotaBlock);
  RequireCleanStore(shell);
}

}  // namespace
}  // namespace openefs::metadata
