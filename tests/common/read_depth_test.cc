#include "common/disk/read_depth.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "tests/common/temp_dir.h"

namespace openefs {

TEST_CASE("only a hard disk gets a shallow queue") {
  const auto [disk, rotational, depth] = GENERATE(table<std::string, int, uint32_t>({
      {"ata1/block/sda", 1, kHardDiskReadDepth},
      {"nvme0/nvme0n1", 0, kDeepReadDepth},
      {"virtio2/block/vda", 1, kDeepReadDepth},
  }));
  const bool is_partition = GENERATE(false, true);
  const TempDir sysfs;
  const std::string data = sysfs / "data";  // does not exist yet
  CHECK(ReadDepthFor(data, sysfs.path()) == kDeepReadDepth);

  const std::filesystem::path device = sysfs / disk;
  std::filesystem::create_directories(device / "queue");
  std::filesystem::create_directory(device / "part1");
  std::ofstream(device / "queue/rotational") << rotational << '\n';
  std::ofstream(device / "part1/partition") << "1\n";
  struct stat volume {};
  REQUIRE(::stat(sysfs.path().c_str(), &volume) == 0);
  std::filesystem::create_symlink(
      is_partition ? device / "part1" : device,
      sysfs / absl::StrCat(major(volume.st_dev), ":", minor(volume.st_dev)));
  CHECK(ReadDepthFor(data, sysfs.path()) == depth);
}

}  // namespace openefs
