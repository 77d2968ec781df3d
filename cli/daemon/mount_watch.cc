#include "cli/daemon/mount_watch.h"

#include <sys/stat.h>

#include <cstdlib>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "cli/output/report.h"

namespace openefs::cli {
namespace {

constexpr int64_t kMountWatchMs = 250;

std::optional<std::pair<dev_t, ino_t>> DeviceAndInode(const std::string& path) {
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0) return std::nullopt;
  return std::pair(found.st_dev, found.st_ino);
}

}  // namespace

MountWatch::MountWatch(const std::string& directory) {
  auto watch = [directory, opened = DeviceAndInode(directory)]() mutable {
    const auto now = DeviceAndInode(directory);
    if (!opened.has_value()) opened = now;  // the store has created it
    if (!now.has_value() || now == opened) return;
    // An orderly shutdown would flush the open store into the other one's directory.
    std::_Exit(ReportError(absl::AbortedError("another disk or directory has appeared at " +
                                              directory + ": start the node again")));
  };
  worker_.StartEvery("mount-watch", kMountWatchMs, std::move(watch));
}

}  // namespace openefs::cli
