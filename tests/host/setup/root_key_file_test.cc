#include "host/setup/root_key_file.h"

#include <catch2/catch.hpp>
#include <filesystem>

#include "common/files.h"
#include "tests/common/temp_dir.h"

namespace openefs {
namespace {

TEST_CASE("root key file: a key that is there is never replaced") {
  const TempDir etc;
  const std::string path = MakeRootKeyForRoles(etc.path()).value();
  const std::string key = ReadSmallFile(path).value();
  CHECK(MakeRootKeyForRoles(etc.path()).ok());
  CHECK(InstallRootKey(etc.path(), key).ok());
  CHECK(absl::IsFailedPrecondition(InstallRootKey(etc.path(), std::string(64, 'a')).status()));
  CHECK(ReadSmallFile(path).value() == key);
}

TEST_CASE("root key file: a malformed key leaves no file that would refuse the right one") {
  const TempDir etc;
  CHECK_FALSE(InstallRootKey(etc.path(), "cut off").ok());
  CHECK(InstallRootKey(etc.path(), std::string(64, 'a')).ok());
}

}  // namespace
}  // namespace openefs
