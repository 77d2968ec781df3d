// File descriptors, and system call errors as statuses.
#pragma once

#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"

namespace openefs::control {

class FileDescriptor {
 public:
  explicit FileDescriptor(int fd = -1) : fd_(fd) {}
  FileDescriptor(FileDescriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  FileDescriptor& operator=(FileDescriptor&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~FileDescriptor() {
    if (valid()) ::close(fd_);
  }

  bool valid() const { return fd_ >= 0; }
  int get() const { return fd_; }

  // False: errno has the reason.
  [[nodiscard]] bool WriteAt(uint64_t offset, const std::string& bytes) const;

 private:
  int fd_;
};

// With the codes of ObjectStore.
absl::Status SystemCallError(const std::string& path, int error = errno);

}  // namespace openefs::control
