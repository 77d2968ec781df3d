// A restore into an existing file system puts its files into a new directory in the root.
#pragma once

#include <cstdint>
#include <string_view>

namespace openefs {

inline constexpr char kRestoreDirectoryPrefix[] = "aws-backup-restore_";

// For a directory in the root. It holds all homes, so no default quota applies to it. A user cannot
// pose as one.
inline bool IsRestoreDirectory(std::string_view name, uint32_t owner) {
  return owner == 0 && name.starts_with(kRestoreDirectoryPrefix);
}

}  // namespace openefs
