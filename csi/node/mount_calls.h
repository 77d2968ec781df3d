// The system calls that the node service makes on volumes. Each may wait for the cluster.
//
// This process carries the traffic of these mounts, so it never opens a file in them: closing one
// at exit would wait for the process itself.
#pragma once

#include <sys/statvfs.h>
#include <sys/types.h>

#include <string>

#include "absl/status/statusor.h"
#include "csi/node/mount_table.h"
#include "server/relay/mount_arguments.h"

namespace openefs::csi {

// Both create `directory` if it is missing.
absl::Status MountNfs(const relay::MountArguments& arguments, const std::string& directory);
absl::Status BindMount(const MountEntry& original, const std::string& directory, bool read_only);

// Removes every mount from `directory`. Whoever still uses one keeps it until he has finished.
absl::Status UnmountAll(const std::string& directory);

// Fails unless the directory is empty or missing.
absl::Status RemoveMountPoint(const std::string& directory);

// Lets the group write in `directory` and own what is created there. Nothing below it changes.
absl::Status ShareWithGroup(const std::string& directory, gid_t group);

absl::StatusOr<struct statvfs> UsageOf(const std::string& directory);

}  // namespace openefs::csi
