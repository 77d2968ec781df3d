// A restore into an existing file system puts its files into a new directory in the root.
#pragma once

namespace openefs::control {

inline constexpr char kRestoreDirectoryPrefix[] = "aws-backup-restore_";

}  // namespace openefs::control
