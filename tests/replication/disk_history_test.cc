#include "replication/node/rebuild/disk_history.h"

#include <catch2/catch.hpp>
#include <filesystem>

#include "common/files.h"
#include "tests/common/temp_dir.h"

namespace openefs::replication {

TEST_CASE("disk history: only a restored file lacks a stamp") {
  using Finding = DiskHistory::Finding;
  const TempDir temporary;
  const std::string directory = temporary / "log";
  const std::string file = directory + "/HISTORY";
  std::filesystem::create_directory(directory);
  std::string image;  // taken while the last process ran
  const auto run_once = [&] {
    DiskHistory history(directory, SystemClock::Get());
    history.Start();
    image = ReadSmallFile(file).value();
    history.Stop();
    return history.DurableStamp().value_or(pb::DiskStamp());
  };
  const pb::DiskStamp sent = run_once();
  const auto find = [&] { return DiskHistory(directory, SystemClock::Get()).Find(sent); };

  SECTION("a crash loop that outlasts the list of runs") {
    for (int i = 0; i < 260; ++i) {
      run_once();
      REQUIRE(find() == Finding::kPresent);
    }
  }
  SECTION("a damaged file") {
    REQUIRE(WriteFileDurably(file, "rot").ok());
    run_once();
    CHECK(find() == Finding::kPresent);
  }
  SECTION("an image of the running node, however often it is started") {
    REQUIRE(WriteFileDurably(file, image).ok());
    for (int i = 0; i < 3; ++i) run_once();
    CHECK(find() == Finding::kLost);
  }
  SECTION("an image of a release without the file") {
    std::filesystem::remove(file);
    CHECK(find() == Finding::kLost);
  }
}

}  // namespace openefs::replication
