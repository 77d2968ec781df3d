#include "csi/service/ids.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace openefs::csi {
namespace {

bool IsResourceId(std::string_view text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return text.size() >= 8 && text.size() <= 40 &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

bool IsPathBelowRoot(const std::string& path) {
  const std::vector<std::string> names = absl::StrSplit(path, '/');
  return path.starts_with('/') && path.find('\0') == std::string::npos &&
         std::ranges::count(names, "..") == 0;
}

}  // namespace

std::string ReadOnlyRestoreId(const SnapshotId& snapshot, const std::string& holder) {
  return absl::StrCat(snapshot.Text(), "@", holder);
}

absl::StatusOr<VolumeId> ParseVolumeId(const std::string& text) {
  if (text.empty()) return absl::InvalidArgumentError("The volume id is missing.");
  std::vector<std::string> parts = absl::StrSplit(text, '@');
  if (parts.size() == 3 && IsResourceId(parts[0], "fs-") && IsResourceId(parts[1], "snap-") &&
      IsResourceId(parts[2], "csi-")) {
    return VolumeId{.file_system = parts[0], .snapshot = parts[1], .holder = parts[2]};
  }
  parts = absl::StrSplit(text, absl::MaxSplits(':', 2));
  parts.resize(3);
  VolumeId id{parts[0], parts[1].empty() ? "/" : parts[1], parts[2]};
  if (IsResourceId(id.file_system, "fs-") && IsPathBelowRoot(id.path) &&
      (id.access_point.empty() || IsResourceId(id.access_point, "fsap-"))) {
    return id;
  }
  return absl::NotFoundError(
      absl::StrCat("The volume id '", text, "' does not have the form fs-ID[:/PATH[:fsap-ID]]."));
}

absl::StatusOr<SnapshotId> ParseSnapshotId(const std::string& text) {
  if (text.empty()) return absl::InvalidArgumentError("The snapshot id is missing.");
  const std::vector<std::string> parts = absl::StrSplit(text, absl::MaxSplits('@', 1));
  if (parts.size() == 2 && IsResourceId(parts[0], "fs-") && !parts[1].empty()) {
    return SnapshotId{parts[0], parts[1]};
  }
  return absl::NotFoundError(
      absl::StrCat("The snapshot id '", text, "' does not have the form fs-ID@SNAPSHOT."));
}

}  // namespace openefs::csi
