// Whether it matters to a file's mode who the caller is.
#pragma once

#include <cstdint>

namespace openefs::metadata {

// The user and group that root becomes where it is squashed.
inline constexpr uint32_t kSquashedId = 65534;

// In place of a gid: an ACL may name any group.
inline constexpr uint32_t kAnyGid = UINT32_MAX;

struct ModeClasses {
  // The file's group, if its members have other rights than everybody else. Otherwise 0.
  constexpr uint32_t DecidingGid() const {
    if (has_acl) return kAnyGid;
    return ((mode >> 3 ^ mode) & 07) != 0 ? gid : 0;
  }

  // Whether everybody may read the file, and either everybody or nobody may execute it.
  constexpr bool IsPublic() const {
    return !has_acl && ((mode & 0555) == 0555 || (mode & 0555) == 0444);
  }

  uint32_t mode = 0;
  uint32_t gid = 0;
  bool has_acl = false;
};

}  // namespace openefs::metadata
