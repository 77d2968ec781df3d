#include "common/resource_limits.h"

#include <catch2/catch.hpp>
#include <filesystem>

#include "common/files.h"
#include "tests/common/temp_dir.h"

namespace openefs {
namespace {

constexpr uint64_t kMebibyte = uint64_t{1} << 20;

struct CgroupTree {
  void Put(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(root / name).parent_path());
    REQUIRE(WriteFileDurably(root / name, text + "\n").ok());
  }
  CgroupLimits Read() const { return ReadCgroupLimits(root.path()); }

  const TempDir root;
};

}  // namespace

TEST_CASE_METHOD(CgroupTree, "cgroup v2: the lowest limit of all ancestors counts") {
  CHECK_FALSE(Read().processors.has_value());
  Put("proc/self/mountinfo",
      "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
      "30 22 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate");
  Put("proc/self/cgroup", "0::/pods/pod:1/role");
  Put("sys/fs/cgroup/pods/pod:1/role/cpu.max", "max 100000");
  Put("sys/fs/cgroup/pods/pod:1/role/memory.max", "max");
  Put("sys/fs/cgroup/pods/pod:1/memory.max", "nonsense");
  Put("sys/fs/cgroup/pods/other/memory.max", "4096");
  CHECK_FALSE(Read().processors.has_value());
  CHECK_FALSE(Read().memory_bytes.has_value());

  Put("sys/fs/cgroup/pods/cpu.max", "250000 100000");
  Put("sys/fs/cgroup/pods/pod:1/cpu.max", "800000 100000");
  Put("sys/fs/cgroup/pods/memory.max", "1073741824");
  Put("sys/fs/cgroup/pods/pod:1/role/memory.max", "2147483648");
  CHECK(Read().processors == 3u);
  CHECK(Read().memory_bytes == 1024 * kMebibyte);

  Put("sys/fs/cgroup/pods/pod:1/role/cpu.max", "1000 100000");
  Put("sys/fs/cgroup/pods/pod:1/role/memory.high", "536870912");
  CHECK(Read().processors == 1u);
  CHECK(Read().memory_bytes == 512 * kMebibyte);
}

TEST_CASE_METHOD(CgroupTree, "cgroup v2: a container sees its own group as the root") {
  Put("proc/self/mountinfo", "30 22 0:26 / /my\\040groups ro - cgroup2 cgroup rw");
  Put("my groups/cpu.max", "200000 100000");
  Put("proc/self/cgroup", "0::/");
  CHECK(Read().processors == 2u);
  Put("proc/self/cgroup", "0::/../outside");
  CHECK_FALSE(Read().processors.has_value());
}

TEST_CASE_METHOD(CgroupTree, "cgroup v1: each controller has its own mount and group") {
  Put("proc/self/mountinfo",
      "31 22 0:27 /docker/a /sys/fs/cgroup/cpu,cpuacct ro - cgroup cgroup rw,cpu,cpuacct\n"
      "32 22 0:28 / /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n"
      "33 22 0:29 / /sys/fs/cgroup/unified ro - cgroup2 cgroup2 rw");
  Put("proc/self/cgroup", "5:memory:/m\n4:cpu,cpuacct:/docker/a\n1:name=systemd:/x\n0::/x");
  Put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "50000");
  Put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1");
  Put("sys/fs/cgroup/memory/m/memory.limit_in_bytes", "9223372036854771712");
  Put("sys/fs/cgroup/memory/x/memory.limit_in_bytes", "4096");
  CHECK_FALSE(Read().processors.has_value());
  CHECK_FALSE(Read().memory_bytes.has_value());

  Put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "200000");
  Put("sys/fs/cgroup/memory/m/memory.limit_in_bytes", "1073741824");
  CHECK(Read().processors == 4u);
  CHECK(Read().memory_bytes == 1024 * kMebibyte);
  Put("sys/fs/cgroup/memory/m/memory.stat", "cache 0\nhierarchical_memory_limit 268435456\nrss 1");
  CHECK(Read().memory_bytes == 256 * kMebibyte);
}

TEST_CASE("a cache shrinks with the memory limit, and never grows") {
  const auto fit = [](std::optional<uint64_t> limit) {
    return FitToMemoryLimit(512 * kMebibyte, 4, {.memory_bytes = limit}) / kMebibyte;
  };
  CHECK(fit(std::nullopt) == 512);
  CHECK(fit(65'536 * kMebibyte) == 512);
  CHECK(fit(1'024 * kMebibyte) == 256);
  CHECK(fit(kMebibyte) == 64);
}

}  // namespace openefs
