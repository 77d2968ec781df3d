// The kernel's table of mounts. Reading it never waits for an NFS server, as stat(2) would.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace openefs::csi {

struct MountEntry {
  std::string device;  // "0:52"
  std::string root;    // within the device
  std::string directory;
  std::vector<std::string> flags;  // of this mount alone: "ro", "nosuid", ...
  std::string source;              // "127.130.4.7:/projects"

  bool Has(const char* flag) const;
};

absl::StatusOr<std::vector<MountEntry>> ReadMountTable();

// The topmost mount on `directory`, an absolute path that may lead through symbolic links.
absl::StatusOr<std::optional<MountEntry>> FindMount(const std::string& directory);

}  // namespace openefs::csi
