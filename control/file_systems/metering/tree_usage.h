// What a directory tree holds, found by reading all of its directories.
#pragma once

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

struct ChildUsage {
  std::string name;
  bool is_directory = false;
  pb::UsageRecord usage;
};

struct TreeUsage {
  pb::UsageRecord total;
  std::vector<ChildUsage> largest_children;  // largest first
  uint64_t children = 0;                     // including those that are not listed
};

// Counts the object at `path` and everything below it. A file with several names counts once, and
// symbolic links are not followed. The result is no snapshot: an object that is renamed meanwhile
// may be missed or counted twice. Blocks. NOT_FOUND: the path does not exist. INVALID_ARGUMENT: it
// passes `..` or a symbolic link. CANCELLED: `stopped` said so.
absl::StatusOr<pb::UsageRecord> MeasureTree(metadata::MetadataClient& client, FileSystemId fs_id,
                                            const std::string& path,
                                            absl::FunctionRef<bool()> stopped);

// Also lists up to `max_children` entries of the directory. A file with several names counts for
// the first child in which the walk finds it.
absl::StatusOr<TreeUsage> MeasureChildren(metadata::MetadataClient& client, FileSystemId fs_id,
                                          const std::string& path, size_t max_children,
                                          absl::FunctionRef<bool()> stopped);

}  // namespace openefs::control
