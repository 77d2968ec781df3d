#include "metadata/client/legacy_paths.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/str_format.h"

namespace openefs::metadata {

pb::FileSystem OldestFileSystem(const pb::ClusterState& cluster) {
  const auto& all = cluster.file_systems();
  const auto oldest = std::min_element(all.begin(), all.end(),
                                       [](const pb::FileSystem& a, const pb::FileSystem& b) {
                                         return std::make_tuple(a.created_ms(), a.fs_id()) <
                                                std::make_tuple(b.created_ms(), b.fs_id());
                                       });
  return oldest == all.end() ? pb::FileSystem() : *oldest;
}

// The metadata service derives a name from the id. The API draws one before there is an id.
bool HasLegacyName(FileSystemId id, const std::string& name) {
  return name.starts_with(absl::StrFormat("fs-%016x", id));
}

std::map<FileSystemId, std::string> LegacyPaths(const pb::ClusterState& cluster) {
  const pb::FileSystem oldest = OldestFileSystem(cluster);
  std::map<FileSystemId, std::string> paths;
  for (const pb::FileSystem& fs : cluster.file_systems()) {
    const bool is_legacy = HasLegacyName(fs.fs_id(), fs.name());
    if (is_legacy && fs.groups(0) == oldest.groups(0)) paths[fs.fs_id()] = fs.name();
  }
  if (!paths.empty()) paths[oldest.fs_id()] = oldest.name();
  return paths;
}

}  // namespace openefs::metadata
