#include "common/disk/physical_disks.h"

#include <fcntl.h>
#include <linux/btrfs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <system_error>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace openefs {
namespace {

// Real stacks, such as LVM on LUKS on RAID on partitions, have a few layers. This ends a cycle.
constexpr int kMaxStorageLayers = 16;

std::string DeviceNumberText(dev_t device) {
  return absl::StrCat(major(device), ":", minor(device));
}

// The directory of the file system below /sys/fs/btrfs. Empty: it is no btrfs.
std::string BtrfsUuidOf(const std::filesystem::path& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) return "";
  btrfs_ioctl_fs_info_args info{};
  const bool is_btrfs = ::ioctl(file, BTRFS_IOC_FS_INFO, &info) == 0;
  ::close(file);
  if (!is_btrfs) return "";
  std::string uuid = absl::BytesToHexString(
      absl::string_view(reinterpret_cast<const char*>(info.fsid), sizeof(info.fsid)));
  for (const size_t dash : {20, 16, 12, 8}) uuid.insert(dash, "-");
  return uuid;
}

// A depth-first search from a path down to the block devices that lie on no others.
class DiskSearch {
 public:
  DiskSearch(std::filesystem::path sysfs, std::string mountinfo)
      : sysfs_(std::move(sysfs)), mountinfo_(std::move(mountinfo)) {}

  DiskNames From(const std::filesystem::path& path) && {
    AddFileSystem(path, 0);
    return {disks_.begin(), disks_.end()};
  }

 private:
  void AddFileSystem(const std::filesystem::path& path, int layer) {
    struct stat about {};
    if (::stat(path.c_str(), &about) != 0 || AddDevicesOf(path, layer)) return;
    disks_.insert(NameWithoutDevice(about.st_dev));
  }

  // False: the file system of `path` shows no block device.
  bool AddDevicesOf(const std::filesystem::path& path, int layer) {
    struct stat about {};
    if (::stat(path.c_str(), &about) != 0) return false;
    if (AddDevice(sysfs_ / "dev/block" / DeviceNumberText(about.st_dev), layer)) return true;
    // Each subvolume has a device number of its own, which belongs to no block device.
    const std::string uuid = BtrfsUuidOf(path);
    if (uuid.empty()) return false;
    if (!AddDevicesIn(sysfs_ / "fs/btrfs" / uuid / "devices", layer))
      disks_.insert("btrfs " + uuid);
    return true;
  }

  bool AddDevicesIn(const std::filesystem::path& directory, int layer) {
    bool has_any = false;
    std::error_code error;
    for (std::filesystem::directory_iterator each(directory, error), end; !error && each != end;
         each.increment(error)) {
      has_any |= AddDevice(each->path(), layer + 1);
    }
    return has_any;
  }

  bool AddDevice(const std::filesystem::path& link, int layer) {
    std::error_code error;
    std::filesystem::path device = std::filesystem::canonical(link, error);
    if (error || layer > kMaxStorageLayers) return false;
    if (std::filesystem::exists(device / "partition", error)) device = device.parent_path();
    if (AddDevicesIn(device / "slaves", layer)) return true;
    std::string image;
    if (std::getline(std::ifstream(device / "loop/backing_file"), image)) {
      AddImage(image, layer + 1);
    } else {
      disks_.insert(device.filename());
    }
    return true;
  }

  // A sandbox can hide the file of a loop device, and the file can be deleted. Files of one
  // directory still share their disk, which is probably that of the nearest visible directory.
  void AddImage(std::filesystem::path image, int layer) {
    std::error_code error;
    if (std::filesystem::exists(image, error)) return AddFileSystem(image, layer);
    disks_.insert("files in " + image.parent_path().string());
    while (image.has_relative_path()) {
      image = image.parent_path();
      if (AddDevicesOf(image, layer)) return;
    }
  }

  // The datasets of a ZFS pool share its disks, which Linux does not show.
  std::string NameWithoutDevice(dev_t device) const {
    const std::string number = DeviceNumberText(device);
    std::ifstream mounts(mountinfo_);
    for (std::string line; std::getline(mounts, line);) {
      // proc_pid_mountinfo(5): "ID PARENT NUMBER ... - TYPE SOURCE OPTIONS"
      const std::vector<std::string> words = absl::StrSplit(line, ' ');
      const auto dash = std::ranges::find(words, "-");
      if (words.size() < 3 || words[2] != number || words.end() - dash < 3) continue;
      if (dash[1] == "zfs") return "zfs " + dash[2].substr(0, dash[2].find('/'));
    }
    return "volume " + number;
  }

  const std::filesystem::path sysfs_;
  const std::string mountinfo_;
  std::set<std::string> disks_;
};

}  // namespace

DiskNames DisksBeneath(const std::string& path, const std::string& sysfs,
                       const std::string& mountinfo) {
  std::error_code error;
  std::filesystem::path existing = std::filesystem::absolute(path, error);
  while (!error && existing.has_relative_path() && !std::filesystem::exists(existing, error))
    existing = existing.parent_path();
  return error ? DiskNames() : DiskSearch(sysfs, mountinfo).From(existing);
}

DiskNames DisksBeneath(const std::string& path) {
  return DisksBeneath(path, "/sys", "/proc/self/mountinfo");
}

}  // namespace openefs
