#include "common/disk/physical_disks.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "tests/common/temp_dir.h"

namespace openefs {
namespace {

// What Linux would show of block devices. tests/damage/promises_test.py uses real ones.
class FakeSysfs {
 public:
  FakeSysfs() { std::filesystem::create_directories(root_ / "dev/block"); }

  // "sda", or the partition "sda/sda1".
  void AddDevice(const std::string& name, const std::vector<std::string>& beneath = {}) const {
    std::filesystem::create_directories(Device(name) / "slaves");
    if (name.find('/') != std::string::npos) std::ofstream(Device(name) / "partition") << "1\n";
    for (const std::string& lower : beneath) {
      if (!std::filesystem::exists(Device(lower))) AddDevice(lower);
      std::filesystem::create_symlink(Device(lower),
                                      Device(name) / "slaves" / Device(lower).filename());
    }
  }
  void AddLoop(const std::string& name, const std::string& image) const {
    std::filesystem::create_directories(Device(name) / "loop");
    std::ofstream(Device(name) / "loop/backing_file") << image << '\n';
  }
  void Mount(const std::string& name, const std::string& path) const {
    std::filesystem::create_symlink(Device(name), root_ / ("dev/block/" + NumberOf(path)));
  }
  void SetMountInfo(const std::string& text) const { std::ofstream(root_ / "mountinfo") << text; }

  DiskNames Beneath(const std::string& path) const {
    return DisksBeneath(path, root_.path(), root_ / "mountinfo");
  }

  static std::string NumberOf(const std::string& path) {
    struct stat about {};
    REQUIRE(::stat(path.c_str(), &about) == 0);
    return absl::StrCat(major(about.st_dev), ":", minor(about.st_dev));
  }

 private:
  std::filesystem::path Device(const std::string& name) const {
    return root_ / ("devices/" + name);
  }

  TempDir root_;
};

// Two file systems that every machine has, and that are no btrfs.
constexpr char kOneVolume[] = "/proc";
constexpr char kOtherVolume[] = "/dev";

TEST_CASE_METHOD(FakeSysfs, "a partition counts as its disk") {
  AddDevice("sda/sda2");
  Mount("sda/sda2", kOneVolume);
  CHECK(Beneath(kOneVolume) == DiskNames{"sda"});
  CHECK(Beneath("/proc/is not/made yet") == DiskNames{"sda"});
}

TEST_CASE_METHOD(FakeSysfs, "a logical volume counts as all disks beneath it") {
  AddDevice("md0", {"sdb/sdb1", "sda/sda1"});
  AddDevice("md0/md0p1");
  AddDevice("dm-0", {"md0/md0p1"});
  AddDevice("dm-1", {"dm-0", "nvme0n1", "sda/sda2"});
  Mount("dm-1", kOneVolume);
  CHECK(Beneath(kOneVolume) == DiskNames{"nvme0n1", "sda", "sdb"});
}

TEST_CASE_METHOD(FakeSysfs, "a loop device counts as the disk of its file") {
  AddDevice("sda/sda1");
  Mount("sda/sda1", kOtherVolume);
  AddDevice("loop0/loop0p1");
  Mount("loop0/loop0p1", kOneVolume);
  AddLoop("loop0", "/dev/null");
  CHECK(Beneath(kOneVolume) == DiskNames{"sda"});
  AddLoop("loop0", "/dev/hidden/image");
  CHECK(Beneath(kOneVolume) == DiskNames{"files in /dev/hidden", "sda"});
}

TEST_CASE_METHOD(FakeSysfs, "a loop device that seems to hold its own file ends the search") {
  AddLoop("loop0", "/proc/version");
  Mount("loop0", kOneVolume);
  CHECK(Beneath(kOneVolume).size() == 1);
}

TEST_CASE_METHOD(FakeSysfs, "without a device, only the datasets of a ZFS pool share a disk") {
  CHECK_FALSE(MayShareDisk(Beneath(kOneVolume), Beneath(kOtherVolume)));
  CHECK(MayShareDisk(Beneath(kOneVolume), Beneath("/proc/sys")));
  SetMountInfo(absl::StrCat("20 1 ", NumberOf(kOneVolume), " / /a rw shared:1 - zfs tank/a rw\n",
                            "21 1 ", NumberOf(kOtherVolume), " / /b rw - zfs tank rw\n"));
  CHECK(Beneath(kOneVolume) == DiskNames{"zfs tank"});
  CHECK(Beneath(kOtherVolume) == DiskNames{"zfs tank"});
}

TEST_CASE("disks that are unknown may be any") {
  CHECK(DisksBeneath("").empty());
  CHECK(MayShareDisk(DiskNames(), DiskNames{"sda"}));
}

}  // namespace
}  // namespace openefs
