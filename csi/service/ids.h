// The ids of volumes and snapshots that Kubernetes stores. Pure.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace openefs::csi {

// The key in a read-only restore's volume context for the name of its snapshot.
inline constexpr char kSnapshotNameKey[] = "snapshotName";

// "fs-ID@snap-ID", or "fs-ID@NAME" as an administrator may write it.
struct SnapshotId {
  std::string file_system;
  std::string snapshot;

  std::string Text() const { return file_system + "@" + snapshot; }
};

// "fs-ID[:/PATH[:fsap-ID]]", as with Amazon's driver, or "fs-ID@snap-ID@HOLDER" for a read-only
// restore.
struct VolumeId {
  std::string file_system;
  std::string path = "/";
  std::string access_point = {};
  std::string snapshot = {};
  std::string holder = {};  // keeps the snapshot

  bool IsWholeFileSystem() const { return path == "/" && access_point.empty() && snapshot.empty(); }
};

std::string ReadOnlyRestoreId(const SnapshotId& snapshot, const std::string& holder);

// INVALID_ARGUMENT: the text is empty. NOT_FOUND: it has another form, so it names nothing.
absl::StatusOr<VolumeId> ParseVolumeId(const std::string& text);
absl::StatusOr<SnapshotId> ParseSnapshotId(const std::string& text);

}  // namespace openefs::csi
