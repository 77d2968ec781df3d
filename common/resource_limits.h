// The processors and memory that this process may use. Thread counts and cache sizes derive from
// them, so that a container is neither throttled nor killed for defaults that suit its machine.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace openefs {

// The lowest limits of a cgroup and its ancestors. Unset: there is none.
struct CgroupLimits {
  std::optional<unsigned> processors;  // the CPU quota, rounded up
  std::optional<uint64_t> memory_bytes;
};

// Reads cgroup v2 and v1 for this process, with `root` before every path. A file that is missing or
// malformed sets no limit.
CgroupLimits ReadCgroupLimits(const std::string& root = "");

// The functions below read the limits once, at their first call.

// The processors of the affinity mask, or the CPU quota if that is lower. At least 1.
unsigned UsableProcessors();

// The default size of a cache or buffer: `usual_bytes`, or the memory limit divided by `divisor` if
// that is less. Never less than an eighth of `usual_bytes`.
uint64_t FitToMemoryLimit(uint64_t usual_bytes, unsigned divisor);
uint64_t FitToMemoryLimit(uint64_t usual_bytes, unsigned divisor, const CgroupLimits& limits);

}  // namespace openefs
