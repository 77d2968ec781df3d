#include "control/web/object_store/descriptor.h"

#include <system_error>

namespace openefs::control {

bool FileDescriptor::WriteAt(uint64_t offset, const std::string& bytes) const {
  for (size_t done = 0; done < bytes.size();) {
    const ssize_t written =
        ::pwrite(fd_, bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (written < 0 && errno != EINTR) return false;
    if (written > 0) done += written;
  }
  return true;
}

absl::Status SystemCallError(const std::string& path, int error) {
  const std::string message = path + ": " + std::generic_category().message(error);
  switch (error) {
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
      return absl::ResourceExhaustedError(message);
    case EACCES:
    case EPERM:
    case EROFS:
      return absl::PermissionDeniedError(message);
    default:
      return absl::UnavailableError(message);
  }
}

}  // namespace openefs::control
