#include "host/connection/own_root_key.h"

#include <catch2/catch.hpp>
#include <filesystem>

#include "tests/common/temp_dir.h"

namespace openefs {
namespace {

TEST_CASE("own root key: a directory that was encrypted gets no new key") {
  const TempDir root;
  const std::string data = root / "data";
  std::filesystem::create_directory(data);
  REQUIRE(OwnRootKey("", data).ok());
  const std::string file = UsualRootKeyFile(data);
  std::filesystem::rename(file, root / "saved");

  CHECK_FALSE(OwnRootKey("", data).ok());
  CHECK_FALSE(std::filesystem::exists(file));
  REQUIRE(MakeRootKey(root / "other").ok());
  CHECK_FALSE(OwnRootKey(root / "other", data).ok());
  CHECK(OwnRootKey(root / "saved", data).ok());
}

TEST_CASE("own root key: none is made among the data") {
  const TempDir data;
  CHECK_THAT(OwnRootKey(data / "key", data.path()).status().ToString(),
             Catch::Contains("must not be inside"));
  CHECK(std::filesystem::is_empty(data.path()));
}

}  // namespace
}  // namespace openefs
