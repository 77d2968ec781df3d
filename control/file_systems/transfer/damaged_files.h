// Names the files that use unreadable blobs or have lost extents.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "metadata/client/metadata_client.h"
#include "proto/efs.pb.h"
#include "proto/snapshot_catalog.pb.h"

namespace openefs::control {

struct DamagedFiles {
  struct InSnapshot {
    pb::EfsSnapshot snapshot;
    size_t files = 0;
    std::vector<std::string> paths;  // of those that no newer state has named
  };
  std::vector<std::string> paths;
  std::vector<InSnapshot> snapshots;  // newest first; only those with damage
};

// Scans the live extents once, and of each snapshot those that differ. Blocks. A file whose name is
// not found is called "(inode N)".
absl::StatusOr<DamagedFiles> FindDamagedFiles(metadata::MetadataClient& client,
                                              const pb::EfsFileSystem& file_system,
                                              const std::function<bool(BlobId)>& is_unreadable);

}  // namespace openefs::control
