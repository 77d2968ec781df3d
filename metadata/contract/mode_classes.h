// Whether it matters to a file's mode who the caller is.
#pragma once

#include <cstdint>

namespace openefs::metadata {

// The user and group that root becomes where it is squashed.
inline constexpr uint32_t kSquashedId = 65534;

// The file's group, if its members have other rights than everybody else. Otherwise 0.
constexpr uint32_t DecidingGid(uint32_t mode, uint32_t gid) {
  return ((mode >> 3 ^ mode) & 07) != 0 ? gid : 0;
}

// Whether everybody may read the file, and either everybody or nobody may execute it.
constexpr bool IsPublic(uint32_t mode) { return (mode & 0555) == 0555 || (mode & 0555) == 0444; }

}  // namespace openefs::metadata
