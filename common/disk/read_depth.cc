#include "common/disk/read_depth.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <filesystem>
#include <fstream>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace openefs {

uint32_t ReadDepthFor(const std::string& directory, const std::string& devices) {
  const std::filesystem::path path(directory);
  struct stat volume {};
  if (::stat(path.c_str(), &volume) != 0 && ::stat(path.parent_path().c_str(), &volume) != 0)
    return kDeepReadDepth;
  std::error_code unknown;
  const std::filesystem::path device = std::filesystem::canonical(
      absl::StrCat(devices, "/", major(volume.st_dev), ":", minor(volume.st_dev)), unknown);
  // Linux calls every virtio disk rotational, whatever lies behind it.
  if (unknown || absl::StrContains(device.string(), "/virtio")) return kDeepReadDepth;
  const bool is_partition = std::filesystem::exists(device / "partition", unknown);
  std::ifstream rotational((is_partition ? device.parent_path() : device) / "queue/rotational");
  return rotational.get() == '1' ? kHardDiskReadDepth : kDeepReadDepth;
}

}  // namespace openefs
