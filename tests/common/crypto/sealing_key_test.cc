#include "common/crypto/sealing_key.h"

#include <sys/stat.h>

#include <catch2/catch.hpp>
#include <string>

#include "common/crypto/root_key.h"
#include "common/files.h"
#include "tests/common/temp_dir.h"

namespace openefs {
namespace {

const std::string kBytes(SealingKey::kBytes, 'k');

TEST_CASE("sealing key: what was sealed opens with the same key and context alone") {
  const SealingKey key(kBytes);
  for (const std::string& secret : {std::string(), std::string("s"), std::string(1'000, 'x')}) {
    const std::string sealed = key.Seal(secret, "for a");
    CHECK(sealed != key.Seal(secret, "for a"));
    CHECK(key.Open(sealed, "for a").value() == secret);
    CHECK(absl::IsDataLoss(key.Open(sealed, "for b").status()));
    const SealingKey other(std::string(SealingKey::kBytes, 'l'));
    CHECK(absl::IsDataLoss(other.Open(sealed, "for a").status()));
  }
}

TEST_CASE("sealing key: one flipped bit anywhere, and every other length, is refused") {
  const SealingKey key(kBytes);
  const std::string sealed = key.Seal("secret", "a");
  for (size_t bit = 0; bit < 8 * sealed.size(); ++bit) {
    std::string changed = sealed;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << bit % 8));
    CHECK(absl::IsDataLoss(key.Open(changed, "a").status()));
  }
  for (size_t size = 0; size < sealed.size(); ++size) {
    CHECK(absl::IsDataLoss(key.Open(sealed.substr(0, size), "a").status()));
  }
}

TEST_CASE("sealing key: an older one beside it opens what it has sealed, and seals nothing") {
  const std::string next(SealingKey::kBytes, 'n');
  const SealingKey before(kBytes);
  const SealingKey both(next, {kBytes});
  const std::string old = before.Seal("s", "c");
  CHECK(both.Open(old, "c").value() == "s");
  CHECK(both.NeedsOlder(old, "c"));
  const std::string anew = both.Seal("s", "c");
  CHECK_FALSE(both.NeedsOlder(anew, "c"));
  CHECK_FALSE(both.NeedsOlder("nothing that was sealed", "c"));
  CHECK(SealingKey(next).Open(anew, "c").value() == "s");
  CHECK(absl::IsDataLoss(before.Open(anew, "c").status()));
  CHECK(both.Older().Open(old, "c").ok());
}

TEST_CASE("root key: a file that only its owner reads, made once") {
  const TempDir dir;
  const std::string path = dir.path() + "/key";
  REQUIRE(MakeRootKey(path).ok());
  CHECK(absl::IsAlreadyExists(MakeRootKey(path)));
  const auto key = ReadRootKey(path);
  REQUIRE(key.ok());
  CHECK(ReadRootKey(path)->Open(key->Seal("s", "c"), "c").value() == "s");

  ::chmod(path.c_str(), 0604);
  CHECK_THAT(std::string(ReadRootKey(path).status().message()), Catch::Contains("chmod 600"));
  ::chmod(path.c_str(), 0600);
  for (const std::string& wrong : {std::string(), std::string(63, 'a'), std::string(64, 'g')}) {
    REQUIRE(WriteFileDurably(path, wrong).ok());
    ::chmod(path.c_str(), 0600);
    CHECK_THAT(std::string(ReadRootKey(path).status().message()), Catch::Contains("64 hex digits"));
  }
  const std::string two = std::string(64, 'a') + "\n\n" + std::string(64, 'b') + "\n";
  REQUIRE(WriteFileDurably(path, two).ok());
  ::chmod(path.c_str(), 0600);
  CHECK(ReadRootKey(path)->Open(ParseRootKey(std::string(64, 'b'))->Seal("s", "c"), "c").ok());
  CHECK_FALSE(
      ParseRootKey(std::string(64, 'b'))->Open(ReadRootKey(path)->Seal("s", "c"), "c").ok());
  const auto from_notepad = ParseRootKey("\xef\xbb\xbf" + std::string(64, 'b') + "\r\n");
  REQUIRE(from_notepad.ok());
  CHECK(ReadRootKey(path)->Open(from_notepad->Seal("s", "c"), "c").ok());
  CHECK_THAT(std::string(ReadRootKey(dir.path() + "/none").status().message()),
             Catch::Contains("copy it from another host"));
}

}  // namespace
}  // namespace openefs
