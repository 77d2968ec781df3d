#include "common/calls/file_in_memory.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "common/check.h"

namespace openefs::calls {

FileInMemory::FileInMemory(std::string_view content) {
  const absl::Status written = Replace(content);
  OPENEFS_CHECK(written.ok());
  path_ = absl::StrCat("/proc/self/fd/", fd_);
}

absl::Status FileInMemory::Replace(std::string_view content) {
  const int fresh = ::memfd_create("openefs", MFD_CLOEXEC);
  const timespec time{.tv_sec = version_ + 1, .tv_nsec = 0};
  const timespec times[2] = {time, time};
  bool done =
      fresh >= 0 &&
      ::write(fresh, content.data(), content.size()) == static_cast<ssize_t>(content.size()) &&
      ::futimens(fresh, times) == 0;
  if (done && fd_ < 0) {
    fd_ = fresh;
  } else {
    done = done && ::dup3(fresh, fd_, O_CLOEXEC) == fd_;
    const int error = errno;
    if (fresh >= 0) ::close(fresh);
    errno = error;
  }
  if (!done)
    return absl::InternalError(
        absl::StrCat("cannot create an in-memory file: ", std::strerror(errno)));
  ++version_;
  return absl::OkStatus();
}

}  // namespace openefs::calls
