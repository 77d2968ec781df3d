#include "csi/node/mount_calls.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <system_error>
#include <thread>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"

namespace openefs::csi {
namespace {

// What amazon-efs-utils sets. Linux's 128 KiB keep only one READ in flight.
constexpr int kReadAheadKib = 15'360;

absl::Status SystemError(int error, const std::string& action) {
  absl::StatusCode code = absl::StatusCode::kInternal;
  if (error == ENOENT) code = absl::StatusCode::kNotFound;
  if (error == EACCES || error == EPERM || error == EROFS)
    code = absl::StatusCode::kPermissionDenied;
  return {code, absl::StrCat("Cannot ", action, ": ", std::generic_category().message(error), ".")};
}

absl::Status MakeMountPoint(const std::string& directory) {
  if (::mkdir(directory.c_str(), 0750) == 0 || errno == EEXIST) return absl::OkStatus();
  const int error = errno;
  return SystemError(error, "create " + directory);
}

// Returns an error number. A mount that is made read-only afterwards stays writable in the mount
// namespaces that it has propagated to, so it gets its flags before it is attached.
int AttachReadOnlyCopy(const std::string& original, const std::string& directory) {
  const int tree = ::open_tree(AT_FDCWD, original.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
  if (tree < 0) return errno;
  mount_attr attributes{};
  attributes.attr_set = MOUNT_ATTR_RDONLY;
  const bool attached =
      ::mount_setattr(tree, "", AT_EMPTY_PATH, &attributes, sizeof attributes) == 0 &&
      ::move_mount(tree, "", AT_FDCWD, directory.c_str(), MOVE_MOUNT_F_EMPTY_PATH) == 0;
  const int error = attached ? 0 : errno;
  ::close(tree);
  return error;
}

// Returns an error number.
int Bind(const MountEntry& original, const std::string& directory, bool read_only) {
  if (read_only) {
    if (const int error = AttachReadOnlyCopy(original.directory, directory); error != ENOSYS)
      return error;
  }
  if (::mount(original.directory.c_str(), directory.c_str(), nullptr, MS_BIND, nullptr) != 0)
    return errno;
  if (!read_only) return 0;
  // Before Linux 5.12. The container runtime makes the pod's own mount read-only in any case.
  const unsigned long kept = (original.Has("nosuid") ? MS_NOSUID : 0) |
                             (original.Has("nodev") ? MS_NODEV : 0) |
                             (original.Has("noexec") ? MS_NOEXEC : 0);
  const unsigned long flags = MS_REMOUNT | MS_BIND | MS_RDONLY | kept;
  return ::mount(nullptr, directory.c_str(), nullptr, flags, nullptr) == 0 ? 0 : errno;
}

// Returns an error number. The last unmount writes back, and not even SIGKILL ends that wait. Its
// thread must therefore not keep the relay's sockets and lock from the next process.
int DetachWithoutDescriptors(const std::string& directory) {
  int error = 0;
  std::thread([&] {
    (void)::close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_UNSHARE);  // since Linux 5.9
    if (::umount2(directory.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) != 0) error = errno;
  }).join();
  return error;
}

}  // namespace

absl::Status MountNfs(const relay::MountArguments& arguments, const std::string& directory) {
  OPENEFS_RETURN_IF_ERROR(MakeMountPoint(directory));
  if (::mount(arguments.source.c_str(), directory.c_str(), "nfs4", arguments.flags,
              arguments.data.c_str()) != 0) {
    const int error = errno;
    if (error == ENODEV)
      return absl::FailedPreconditionError("The node's kernel has no NFS client.");
    if (error == EINVAL)
      return absl::InvalidArgumentError("The kernel refuses the mount options " + arguments.data);
    return SystemError(error, "mount " + arguments.source.substr(arguments.source.find('/')) +
                                  " of the file system");
  }
  // Without access to /sys the volume is only slower.
  if (const auto mounted = FindMount(directory); mounted.ok() && mounted->has_value())
    std::ofstream("/sys/class/bdi/" + (*mounted)->device + "/read_ahead_kb") << kReadAheadKib;
  return absl::OkStatus();
}

absl::Status BindMount(const MountEntry& original, const std::string& directory, bool read_only) {
  OPENEFS_RETURN_IF_ERROR(MakeMountPoint(directory));
  const int error = Bind(original, directory, read_only);
  return error == 0 ? absl::OkStatus() : SystemError(error, "mount the volume on " + directory);
}

absl::Status UnmountAll(const std::string& directory) {
  while (true) {
    OPENEFS_ASSIGN_OR_RETURN(const auto mounted, FindMount(directory));
    if (!mounted) return absl::OkStatus();
    if (const int error = DetachWithoutDescriptors(mounted->directory))
      return SystemError(error, "unmount " + directory);
  }
}

absl::Status RemoveMountPoint(const std::string& directory) {
  if (::rmdir(directory.c_str()) == 0 || errno == ENOENT) return absl::OkStatus();
  const int error = errno;
  return SystemError(error, "remove " + directory);
}

absl::Status ShareWithGroup(const std::string& directory, gid_t group) {
  constexpr mode_t kShared = S_ISGID | S_IRWXG;
  struct stat now {};
  const char* path = directory.c_str();
  const bool shared = ::stat(path, &now) == 0 &&
                      (now.st_gid == group || ::chown(path, static_cast<uid_t>(-1), group) == 0) &&
                      ((now.st_mode & kShared) == kShared ||
                       ::chmod(path, (now.st_mode & ALLPERMS) | kShared) == 0);
  if (shared) return absl::OkStatus();
  const int error = errno;
  return SystemError(error, absl::StrCat("give the volume to group ", group));
}

absl::StatusOr<struct statvfs> UsageOf(const std::string& directory) {
  struct statvfs usage {};
  if (::statvfs(directory.c_str(), &usage) == 0) return usage;
  const int error = errno;
  return SystemError(error, "read the usage of " + directory);
}

}  // namespace openefs::csi
