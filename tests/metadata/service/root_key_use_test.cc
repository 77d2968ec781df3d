#include "metadata/service/root_key_use.h"

#include <catch2/catch.hpp>
#include <filesystem>

#include "common/crypto/root_key_proof.h"
#include "metadata/rules.h"
#include "tests/metadata/engines.h"

namespace openefs::metadata {
namespace {

// A letter for each key; the first one seals.
RootKeyPtr Keys(const std::string& letters) {
  std::vector<std::string> older;
  for (const char letter : letters.substr(1)) older.emplace_back(SealingKey::kBytes, letter);
  return std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, letters[0]), older);
}

std::unique_ptr<KvSnapshot> NoSystemGroup() { return nullptr; }

TEST_CASE("a start with a wrong root key beside a right one destroys no node key") {
  TempDir directory;
  const auto start = [&](const std::string& letters) {
    return RootKeyUse(directory.path(), Keys(letters)).OpenNodeKey(true).value();
  };
  start("o");
  const std::string sealed = start("no")->Seal("a file's key", "");
  CHECK_FALSE(start("wo")->Open(sealed, "").ok());
  CHECK(start("no")->Open(sealed, "").ok());
}

TEST_CASE("a node of an earlier build gets a key by the rules, and a lost one is not replaced") {
  TempDir directory;
  RootKeyUse use(directory.path(), Keys("k"));
  REQUIRE(use.OpenNodeKey(false).ok());
  use.Look(0, kRulesNodeKeys - 1, NoSystemGroup);
  CHECK_FALSE(HasNodeKey(directory.path()));
  use.Look(10'000, kRulesNodeKeys, NoSystemGroup);
  REQUIRE(std::filesystem::remove(directory / "node-key"));
  use.Look(20'000, kRulesNodeKeys, NoSystemGroup);
  CHECK_FALSE(HasNodeKey(directory.path()));
}

TEST_CASE("a snapshot that is not installed yet needs the root key of its sender") {
  TempDir directory;
  RootKeyUse use(directory.path(), Keys("nk"));
  REQUIRE(use.OpenNodeKey(true).ok());
  REQUIRE(use.Claim().ok());
  EncryptedEngine sender;
  REQUIRE(sender.Open()->Checkpoint(directory / "install").ok());
  use.Look(0, kNewestRules, NoSystemGroup);
  CHECK(CountProofs(use.proofs()) == 2);
  std::filesystem::remove_all(directory / "install");
  use.Look(10'000, kNewestRules, NoSystemGroup);
  CHECK(CountProofs(use.proofs()) == 1);
}

TEST_CASE("a file that cannot be read may need the old root key") {
  TempDir directory;
  RootKeyUse use(directory.path(), Keys("nk"));
  REQUIRE(use.OpenNodeKey(true).ok());
  REQUIRE(use.Claim().ok());
  const std::string name = GENERATE("000007.sst", "FILE-KEYS");
  std::filesystem::create_symlink(name, directory / name);  // not even root gets through a loop
  use.Look(0, kNewestRules, NoSystemGroup);
  CHECK(CountProofs(use.proofs()) == 2);
  std::filesystem::remove(directory / name);
  use.Look(10'000, kNewestRules, NoSystemGroup);
  CHECK(CountProofs(use.proofs()) == 1);
}

}  // namespace
}  // namespace openefs::metadata
