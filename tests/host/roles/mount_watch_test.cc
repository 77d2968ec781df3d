#include "host/roles/mount_watch.h"

#include <atomic>
#include <catch2/catch.hpp>
#include <filesystem>

#include "tests/common/temp_dir.h"

namespace openefs {
namespace {

TEST_CASE("mount watch: it aborts for another directory, but not for a new or a missing one") {
  const TempDir root;
  std::atomic<bool> aborted = false;
  MountWatch watch(root / "disk", [&aborted](const absl::Status&) { aborted = true; });
  std::filesystem::create_directory(root / "disk");
  watch.Check();
  std::filesystem::rename(root / "disk", root / "hidden");
  watch.Check();
  CHECK_FALSE(aborted);
  std::filesystem::create_directory(root / "disk");
  watch.Check();
  CHECK(aborted);
}

}  // namespace
}  // namespace openefs
