#include "host/kubernetes/pod_directories.h"

#include <grp.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/files.h"
#include "common/helm_release.h"
#include "common/log.h"
#include "common/return_if_error.h"

namespace openefs {
namespace {

// The user and group openefs of the image.
constexpr uid_t kPodUser = 2049;

bool IsPresent(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

// It holds the value `indexDisk` of the pod's last start.
std::string LastIndexDiskPath() { return absl::StrCat(kPodStateDirectory, "/config/index-disk"); }

absl::Status MakePodDirectory(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (!error && ::geteuid() == 0 && ::lchown(path.c_str(), kPodUser, kPodUser) != 0) {
    error.assign(errno, std::generic_category());
  }
  if (error) return absl::PermissionDeniedError(absl::StrCat(path.string(), ": ", error.message()));
  return SyncDirectory(path.parent_path());
}

// The chart mounts `indexDisk` at /index. Once a data node has its index outside its own disk, a
// missing directory probably means a missing mount, unless the value has changed.
absl::Status MakePodIndexDirectory(const PodOptions& options) {
  if (!IsPresent("/index")) return absl::OkStatus();
  const absl::StatusOr<std::string> last = ReadSmallFile(LastIndexDiskPath());
  const bool has_changed = last.ok() && *last != ReadPodSetting("index-disk");
  for (size_t nth = 0; nth < options.disks.size() && !has_changed; ++nth) {
    const std::string record = NewPodDataNode(options, "", nth).config.data_dir + "/index_place";
    std::error_code unreadable;  // that data node reports its disk
    if (std::filesystem::exists(record, unreadable)) return absl::OkStatus();
  }
  return MakePodDirectory("/index/openefs-index");
}

// A known disk without its directory is probably not mounted, so that its data node must fail
// rather than fill the disk below. A block volume is always mounted.
absl::Status MakeDiskDirectory(const HostRole& disk, bool is_block_volume) {
  const std::string& directory = disk.config.data_dir;
  const std::string removed = RemovedPodRolePath(disk.name);
  const bool is_known = IsPresent(StoredPodRolePath(disk.name)) || IsPresent(removed);
  if (!is_known) return MakePodDirectory(directory);
  if (is_block_volume) MakePodDirectory(directory).IgnoreError();  // its data node reports it
  if (!IsPresent(removed)) return absl::OkStatus();
  std::error_code error;
  if (std::filesystem::is_empty(directory, error) && std::filesystem::remove(removed, error))
    return absl::OkStatus();
  Log(LogLevel::kWarning, "cli.disk_unused",
      {{"disk", disk.name},
       {"why", "its data node was removed, and a new one needs an empty directory openefs"}});
  return absl::OkStatus();
}

// So that such a disk counts as new when it is listed again.
void ForgetUnlistedDisks(const PodOptions& options) {
  std::vector<std::filesystem::path> listed;
  for (size_t nth = 0; nth < options.disks.size(); ++nth)
    listed.emplace_back(RemovedPodRolePath(NewPodDataNode(options, "", nth).name));
  std::error_code error;
  for (std::filesystem::directory_iterator file(listed.front().parent_path(), error);
       !error && file != end(file); file.increment(error)) {
    if (file->path().extension() == listed.front().extension() &&
        std::ranges::count(listed, file->path()) == 0)
      std::filesystem::remove(file->path(), error);
  }
}

absl::Status TakeVolumesAndDropRoot(const PodOptions& options) {
  if (::geteuid() == 0 && ::chown(kPodStateDirectory, kPodUser, kPodUser) != 0) {
    return absl::PermissionDeniedError(
        absl::StrCat(kPodStateDirectory, ": ", std::strerror(errno)));
  }
  ForgetUnlistedDisks(options);
  const bool has_block_volumes = FindHelmRelease().value_or(HelmRelease()).has_block_volumes;
  for (size_t nth = 0; nth < options.disks.size(); ++nth)
    OPENEFS_RETURN_IF_ERROR(MakeDiskDirectory(NewPodDataNode(options, "", nth), has_block_volumes));
  OPENEFS_RETURN_IF_ERROR(MakePodIndexDirectory(options));
  if (::geteuid() != 0) return absl::OkStatus();
  if (::setgroups(0, nullptr) == 0 && ::setgid(kPodUser) == 0 && ::setuid(kPodUser) == 0) {
    return absl::OkStatus();
  }
  return absl::PermissionDeniedError(absl::StrCat("cannot drop root: ", std::strerror(errno)));
}

// The other containers mount some of these alone, and kubelet would create them for root.
absl::Status MakeStateDirectories(const PodOptions& options) {
  std::vector<std::string> names = {"metadata", "members", "config", "config/certificates",
                                    "config/certificates/frontend"};
  for (const std::string& disk : options.disks) {
    names.push_back("config/certificates/datanode-" + disk);
  }
  for (const std::string& name : names) {
    OPENEFS_RETURN_IF_ERROR(MakePodDirectory(std::filesystem::path(kPodStateDirectory) / name));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status PreparePodDirectories(const PodOptions& options) {
  OPENEFS_RETURN_IF_ERROR(TakeVolumesAndDropRoot(options));
  OPENEFS_RETURN_IF_ERROR(MakeStateDirectories(options));
  const std::string index_disk = ReadPodSetting("index-disk");
  // A pod must start on a full disk, and without the file it only creates fewer directories.
  if (ReadSmallFile(LastIndexDiskPath()).value_or("?") != index_disk)
    WriteFileDurably(LastIndexDiskPath(), index_disk).IgnoreError();
  return absl::OkStatus();
}

}  // namespace openefs
