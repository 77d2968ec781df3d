#include "host/roles/mount_watch.h"

#include <sys/stat.h>

#include <optional>
#include <utility>

namespace openefs {
namespace {

constexpr int64_t kMountWatchMs = 250;

std::optional<std::pair<dev_t, ino_t>> DeviceAndInode(const std::string& path) {
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0) return std::nullopt;
  return std::pair(found.st_dev, found.st_ino);
}

}  // namespace

MountWatch::MountWatch(const std::string& directory, Abort abort)
    : directory_(directory), abort_(std::move(abort)), opened_(DeviceAndInode(directory)) {
  worker_.StartEvery("mount-watch", kMountWatchMs, [this] { Check(); });
}

void MountWatch::Check() {
  const MutexLock lock(mu_);
  const auto now = DeviceAndInode(directory_);
  if (!opened_.has_value()) opened_ = now;  // the store has created it
  if (!now.has_value() || now == opened_) return;
  // An orderly shutdown would flush the open store into the other one's directory.
  abort_(absl::AbortedError("another disk or directory has appeared at " + directory_ +
                            ": start the node again"));
}

}  // namespace openefs
