#include "common/resource_limits.h"

#include <sched.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <thread>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "common/files.h"

namespace openefs {
namespace {

// A host with many containers has thousands of mounts.
constexpr size_t kMaxMountInfoBytes = size_t{16} << 20;
// Version 1 shows the absence of a limit as a number just below 2^63.
constexpr uint64_t kUnlimitedCgroupValue = uint64_t{1} << 62;
// The most processors that Linux can be built for.
constexpr size_t kMaxKernelProcessors = 8'192;
constexpr uint64_t kMaxShrinkFactor = 8;

std::vector<std::string> SplitAt(const std::string& text, const char* separators) {
  return absl::StrSplit(text, absl::ByAnyChar(separators), absl::SkipEmpty());
}

std::vector<std::string> WordsOfFile(const std::filesystem::path& file) {
  return SplitAt(ReadSmallFile(file).value_or(""), " \n");
}

// Unset also for "max" and "-1".
std::optional<uint64_t> LimitAt(const std::vector<std::string>& words, size_t index) {
  uint64_t value = 0;
  const bool is_number = index < words.size() && absl::SimpleAtoi(words[index], &value);
  if (!is_number || value == 0 || value >= kUnlimitedCgroupValue) return std::nullopt;
  return value;
}

template <typename T>
void LowerTo(std::optional<T>& limit, std::optional<T> other) {
  if (other.has_value()) limit = std::min(limit.value_or(*other), *other);
}

std::optional<unsigned> ProcessorsOfQuota(std::optional<uint64_t> quota_us,
                                          std::optional<uint64_t> period_us) {
  if (!quota_us.has_value() || !period_us.has_value()) return std::nullopt;
  const uint64_t processors = (*quota_us + *period_us - 1) / *period_us;
  return static_cast<unsigned>(std::min<uint64_t>(processors, kMaxKernelProcessors));
}

// A directory has the files of one version only.
void ApplyCgroup(const std::filesystem::path& group, CgroupLimits& limits) {
  const std::vector<std::string> cpu = WordsOfFile(group / "cpu.max");
  LowerTo(limits.processors, ProcessorsOfQuota(LimitAt(cpu, 0), LimitAt(cpu, 1)));
  LowerTo(limits.processors,
          ProcessorsOfQuota(LimitAt(WordsOfFile(group / "cpu.cfs_quota_us"), 0),
                            LimitAt(WordsOfFile(group / "cpu.cfs_period_us"), 0)));
  for (const char* file : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
    LowerTo(limits.memory_bytes, LimitAt(WordsOfFile(group / file), 0));
  }
  // This figure of version 1 covers the ancestors that a container does not see.
  const std::vector<std::string> stat = WordsOfFile(group / "memory.stat");
  const auto name = absl::c_find(stat, "hierarchical_memory_limit");
  LowerTo(limits.memory_bytes, LimitAt(stat, static_cast<size_t>(name - stat.begin()) + 1));
}

struct CgroupMount {
  std::vector<std::string> controllers;  // among other options; version 2 has one empty name
  std::string top_group;
  std::string directory;
};

// proc_pid_mountinfo(5): "36 35 0:30 /top /sys/fs/cgroup/cpu rw shared:9 - cgroup cgroup rw,cpu"
std::vector<CgroupMount> ReadCgroupMounts(const std::string& root) {
  const auto text = ReadSmallFile(root + "/proc/self/mountinfo", kMaxMountInfoBytes);
  std::vector<CgroupMount> mounts;
  for (const std::string& line : SplitAt(text.value_or(""), "\n")) {
    const std::pair<std::string, std::string> halves = absl::StrSplit(line, " - ");
    const std::vector<std::string> place = SplitAt(halves.first, " ");
    const std::vector<std::string> kind = SplitAt(halves.second, " ");
    if (place.size() < 5 || kind.empty() || !kind[0].starts_with("cgroup")) continue;
    CgroupMount mount;
    mount.controllers =
        kind[0] == "cgroup2" ? std::vector{std::string()} : SplitAt(kind.back(), ",");
    if (absl::CUnescape(place[3], &mount.top_group) && absl::CUnescape(place[4], &mount.directory))
      mounts.push_back(std::move(mount));
  }
  return mounts;
}

void ApplyAncestors(const std::string& root, const CgroupMount& mount,
                    const std::filesystem::path& group, CgroupLimits& limits) {
  const std::filesystem::path below = group.lexically_relative(mount.top_group);
  if (below.empty() || *below.begin() == "..") return;  // the mount shows other groups
  std::filesystem::path directory = root + mount.directory;
  ApplyCgroup(directory, limits);
  for (const std::filesystem::path& name : below) ApplyCgroup(directory /= name, limits);
}

const CgroupLimits& OwnCgroupLimits() {
  static const CgroupLimits limits = ReadCgroupLimits();
  return limits;
}

unsigned ProcessorsOfAffinity() {
  std::array<cpu_set_t, kMaxKernelProcessors / CPU_SETSIZE> mask = {};
  if (::sched_getaffinity(0, sizeof mask, mask.data()) != 0)
    return std::max(std::thread::hardware_concurrency(), 1u);
  return static_cast<unsigned>(CPU_COUNT_S(sizeof mask, mask.data()));
}

}  // namespace

// cgroups(7): "4:cpu,cpuacct:/a/b" for version 1, "0::/a/b" for version 2.
CgroupLimits ReadCgroupLimits(const std::string& root) {
  const std::vector<CgroupMount> mounts = ReadCgroupMounts(root);
  const std::string groups = ReadSmallFile(root + "/proc/self/cgroup").value_or("");
  CgroupLimits limits;
  for (const std::string& line : SplitAt(groups, "\n")) {
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() != 3) continue;
    const std::string controller = fields[1].substr(0, fields[1].find(','));
    for (const CgroupMount& mount : mounts) {
      if (absl::c_linear_search(mount.controllers, controller))
        ApplyAncestors(root, mount, fields[2], limits);
    }
  }
  return limits;
}

unsigned UsableProcessors() {
  static const unsigned processors =
      std::min(ProcessorsOfAffinity(), OwnCgroupLimits().processors.value_or(kMaxKernelProcessors));
  return processors;
}

uint64_t FitToMemoryLimit(uint64_t usual_bytes, unsigned divisor) {
  return FitToMemoryLimit(usual_bytes, divisor, OwnCgroupLimits());
}

uint64_t FitToMemoryLimit(uint64_t usual_bytes, unsigned divisor, const CgroupLimits& limits) {
  if (!limits.memory_bytes.has_value()) return usual_bytes;
  return std::clamp(*limits.memory_bytes / divisor, usual_bytes / kMaxShrinkFactor, usual_bytes);
}

}  // namespace openefs
