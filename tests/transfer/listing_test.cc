// A listing ends, whatever a program does with each entry that it is given.
#include <functional>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "tests/transfer/volume.h"

namespace openefs::transfer_test {
namespace {

TEST_CASE("a listing gives each name once although each is moved or recreated meanwhile") {
  constexpr int kNames = 20;
  World world;
  const uint32_t shards = GENERATE(1, 4);
  Volume volume(&world, shards);
  const auto move_and_back = [&](const std::string& path, const std::string& aside) {
    REQUIRE(volume.Rename(path, aside) == pb::FS_OK);
    REQUIRE(volume.Rename(aside, path) == pb::FS_OK);
  };
  const std::map<std::string, std::function<void(const std::string&)>> programs = {
      {"renames", [&](const std::string& path) { move_and_back(path, "/d/aside"); }},
      {"moves", [&](const std::string& path) { move_and_back(path, "/elsewhere/aside"); }},
      {"recreates", [&](const std::string& path) {
         REQUIRE(volume.Remove(path) == pb::FS_OK);
         REQUIRE(volume.MakeFile(path) == pb::FS_OK);
       }}};
  for (const char* path : {"/d", "/elsewhere"}) REQUIRE(volume.Mkdir(path) == pb::FS_OK);
  if (shards > 1 && GENERATE(false, true))
    REQUIRE(volume.At("/d", "spread_directory {}").error() == pb::FS_OK);
  for (int i = 0; i < kNames; ++i) REQUIRE(volume.MakeFile(absl::StrCat("/d/", i)) == pb::FS_OK);

  for (const auto& [name, program] : programs) {
    INFO(name);
    std::map<std::string, int> seen;
    pb::ReadDirResult page;
    for (uint64_t cookie = 0; !page.end();) {
      page = volume.At("/d", absl::StrCat("read_dir { max_entries: 1 cookie: ", cookie, " }"))
                 .read_dir();
      REQUIRE((page.end() || !page.entries().empty()));
      for (const pb::ReadDirResult::Entry& entry : page.entries()) {
        REQUIRE(++seen[entry.name()] == 1);
        program("/d/" + entry.name());
        cookie = entry.cookie();
      }
    }
    CHECK(seen.size() == kNames);
  }
}

TEST_CASE("a restore leaves no cookie vacant that it has given back to an entry") {
  World world;
  Volume volume(&world, GENERATE(1, 4));
  for (const char* path : {"/a", "/b"}) REQUIRE(volume.MakeFile(path) == pb::FS_OK);
  const pb::EfsSnapshot target = volume.Snapshot();
  REQUIRE(volume.Remove("/a") == pb::FS_OK);
  volume.Restore(target);
  REQUIRE(volume.MakeFile("/c") == pb::FS_OK);
  CHECK(volume.At("", "read_dir { max_entries: 9 max_bytes: 9000 }").read_dir().entries_size() ==
        3);
}

}  // namespace
}  // namespace openefs::transfer_test
